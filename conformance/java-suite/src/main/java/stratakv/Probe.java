package stratakv;

import org.tikv.common.TiConfiguration;
import org.tikv.common.TiConfiguration.ApiVersion;
import org.tikv.common.TiSession;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;

/** Reads and writes one key, and prints {@code allowed OPERATION} or {@code denied OPERATION: error} for each. */
final class Probe {
  private Probe() {}

  static void run(String pd, ApiVersion version) {
    ByteString key = ByteString.copyFromUtf8("probe");
    String operation = "connect";
    try {
      TiConfiguration configuration = Main.configure(TiConfiguration.createRawDefault(pd)).setApiVersion(version);
      RawKVClient client = TiSession.create(configuration).createRawClient();
      System.out.println("allowed connect");
      operation = "read";
      client.get(key);
      System.out.println("allowed read");
      operation = "write";
      client.put(key, key);
      System.out.println("allowed write");
    } catch (RuntimeException e) {
      System.out.println("denied " + operation + ": " + e);
    }
    System.exit(0);
  }
}
