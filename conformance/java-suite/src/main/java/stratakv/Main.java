package stratakv;

import java.util.HashMap;
import java.util.Map;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiConfiguration.ApiVersion;

/** The command-line entry point. It accepts the same arguments as the Go programs. */
final class Main {
  private static final String USAGE =
      """
      usage: Main COMMAND --pd HOST:PORT [--api v1|v2] [--mode raw|txn] [--journal FILE]
        raw            every method of the raw API
        txn            timestamps, and two-phase commits put together from the client's parts
        probe          read and write one raw key, and print what was allowed
        operations     run the requests of a chaos run from standard input
        journal-write  write until SIGTERM, and keep a journal of what was acknowledged""";

  /** Generous for a busy machine; the client's default of 200 ms assumes an idle one. */
  private static final int TIMEOUT_MS = 20_000;

  private Main() {}

  public static void main(String[] args) throws Exception {
    Map<String, String> flags = new HashMap<>();
    for (int i = 1; i + 1 < args.length; i += 2) {
      flags.put(args[i], args[i + 1]);
    }
    Map<String, ApiVersion> versions = Map.of("v1", ApiVersion.V1, "v2", ApiVersion.V2);
    String pd = flags.getOrDefault("--pd", "127.0.0.1:2379");
    switch (args.length == 0 ? "" : args[0]) {
      case "raw" -> System.exit(RawApi.run(pd, versions.get(flags.getOrDefault("--api", "v1"))));
      case "probe" -> Probe.run(pd, versions.get(flags.getOrDefault("--api", "v1")));
      case "txn" -> System.exit(TxnApi.run(pd));
      case "operations" -> Operations.serve(pd, versions.get(flags.getOrDefault("--api", "v1")));
      case "journal-write" -> Journal.write(pd, flags.getOrDefault("--mode", "raw"), flags.get("--journal"));
      default -> {
        System.err.println(USAGE);
        System.exit(2);
      }
    }
  }

  static TiConfiguration configure(TiConfiguration configuration) {
    configuration.setTimeout(TIMEOUT_MS);
    configuration.setRawKVReadTimeoutInMS(TIMEOUT_MS);
    configuration.setRawKVWriteTimeoutInMS(TIMEOUT_MS);
    configuration.setRawKVBatchReadTimeoutInMS(TIMEOUT_MS);
    configuration.setRawKVBatchWriteTimeoutInMS(TIMEOUT_MS);
    configuration.setRawKVScanTimeoutInMS(TIMEOUT_MS);
    if (System.getenv("TLS_CA") != null) {
      configuration.setTlsEnable(true);
      configuration.setTrustCertCollectionFile(System.getenv("TLS_CA"));
      configuration.setKeyCertChainFile(System.getenv("TLS_CERT"));
      configuration.setKeyFile(System.getenv("TLS_KEY"));
    }
    return configuration;
  }
}
