package stratakv;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.tikv.common.BytePairWrapper;
import org.tikv.common.ByteWrapper;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiConfiguration.ApiVersion;
import org.tikv.common.TiSession;
import org.tikv.common.exception.KeyException;
import org.tikv.common.exception.RawCASConflictException;
import org.tikv.common.util.BackOffer;
import org.tikv.common.util.ConcreteBackOffer;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;
import org.tikv.txn.KVClient;
import org.tikv.txn.TwoPhaseCommitter;

/**
 * Runs the requests on standard input concurrently, until it is closed. The protocol is described in {@code
 * src/chaos/program-client.ts}.
 */
final class Operations {
  /** Retry budget. client-java uses all of it even for a write conflict, and holds its locks meanwhile. */
  private static final int BACK_OFF_MS = 2_000;

  private static final long LOCK_MS = 3_000;

  /** When it looks for PD's leader, client-java retries each member that is down for twice this time. */
  private static final int CALL_TIMEOUT_MS = 2_000;

  private final TiSession session;
  private final KVClient reader;
  private final RawKVClient raw;

  private Operations(String pd, ApiVersion version) {
    session = TiSession.create(configure(TiConfiguration.createDefault(pd), version));
    reader = session.createKVClient();
    TiConfiguration rawConfiguration = configure(TiConfiguration.createRawDefault(pd), version);
    rawConfiguration.setEnableAtomicForCAS(true);
    // The warm-up writes and deletes the empty key, which the history would not explain.
    rawConfiguration.setWarmUpEnable(false);
    raw = TiSession.create(rawConfiguration).createRawClient();
  }

  private static TiConfiguration configure(TiConfiguration configuration, ApiVersion version) {
    return Main.configure(configuration).setTimeout(CALL_TIMEOUT_MS).setApiVersion(version);
  }

  static void serve(String pd, ApiVersion version) throws Exception {
    Operations operations = new Operations(pd, version);
    ExecutorService callers = Executors.newCachedThreadPool();
    System.out.println("ready");
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .map(line -> List.of(line.split("\t", -1)))
        .forEach(fields -> callers.execute(() -> System.out.println(fields.get(0) + "\t" + operations.run(fields))));
    System.exit(0);
  }

  private String run(List<String> fields) {
    List<String> args = fields.subList(2, fields.size());
    try {
      return switch (fields.get(1)) {
        case "get" -> "ok\t" + raw.get(ByteString.copyFromUtf8(args.get(0))).orElse(ByteString.EMPTY).toStringUtf8();
        case "cas" -> compareAndSwap(args.stream().map(ByteString::copyFromUtf8).toList());
        case "append" -> append(fields.get(0), args);
        default -> throw new AssertionError("unknown operation " + fields.get(1));
      };
    } catch (Exception e) {
      return "failed\t" + describe(e);
    }
  }

  private String compareAndSwap(List<ByteString> args) {
    try {
      raw.compareAndSet(args.get(0), Optional.of(args.get(1)).filter(previous -> !previous.isEmpty()), args.get(2));
      return "ok\ttrue";
    } catch (RawCASConflictException _) {
      return "ok\tfalse";
    } catch (RuntimeException e) {
      return "unknown\t" + describe(e);
    }
  }

  /** The client has only optimistic two-phase commits, so the modes in the first two arguments are fixed. */
  private String append(String id, List<String> args) throws Exception {
    String padding = " ".repeat(Integer.parseInt(args.get(2)));
    int writeCount = Integer.parseInt(args.get(3));
    long startTs = session.getTimestamp().getVersion();
    List<String> lists = new ArrayList<>();
    List<BytePairWrapper> writes = new ArrayList<>();
    for (String key : args.subList(4, args.size())) {
      String list = reader.get(ByteString.copyFromUtf8(key), startTs).toStringUtf8().trim();
      lists.add(list);
      if (writes.size() < writeCount) {
        String value = (list.isEmpty() ? id : list + "," + id) + padding;
        writes.add(new BytePairWrapper(key.getBytes(UTF_8), value.getBytes(UTF_8)));
      }
    }
    byte[] primary = writes.getFirst().getKey();
    List<BytePairWrapper> secondaries = writes.subList(1, writes.size());
    try (TwoPhaseCommitter committer = new TwoPhaseCommitter(session, startTs, LOCK_MS)) {
      committer.prewritePrimaryKey(backOffer(), primary, writes.getFirst().getValue());
      committer.prewriteSecondaryKeys(primary, secondaries.iterator(), BACK_OFF_MS);
      long commitTs = session.getTimestamp().getVersion();
      try {
        committer.commitPrimaryKey(backOffer(), primary, commitTs);
      } catch (RuntimeException e) {
        return "unknown\t" + describe(e);
      }
      try {
        committer.commitSecondaryKeys(
            secondaries.stream().map(pair -> new ByteWrapper(pair.getKey())).iterator(), commitTs, BACK_OFF_MS);
      } catch (RuntimeException e) {
        // The transaction has committed, and readers resolve its other locks.
        System.err.println("secondary keys of " + id + ": " + describe(e));
      }
      return "ok\t" + startTs + "\t" + commitTs + "\t" + String.join("\t", lists);
    }
  }

  private BackOffer backOffer() {
    return ConcreteBackOffer.newCustomBackOff(BACK_OFF_MS, session.getPDClient().getClusterId());
  }

  private static String describe(Throwable error) {
    Object keyError = error instanceof KeyException e ? e.getKeyErr() : null;
    String text = (error + (keyError == null ? "" : " " + keyError)).replaceAll("\\s+", " ");
    return error.getCause() == null ? text : text + ": " + describe(error.getCause());
  }
}
