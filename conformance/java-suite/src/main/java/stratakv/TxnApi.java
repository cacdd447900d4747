package stratakv;

import static stratakv.Checks.assertEquals;
import static stratakv.Checks.assertTrue;
import static stratakv.Checks.assertThrows;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tikv.common.BytePairWrapper;
import org.tikv.common.ByteWrapper;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.common.exception.KeyException;
import org.tikv.common.exception.TiBatchWriteException;
import org.tikv.common.util.BackOffer;
import org.tikv.common.util.ConcreteBackOffer;
import org.tikv.shade.com.google.protobuf.ByteString;
import org.tikv.txn.KVClient;
import org.tikv.txn.TwoPhaseCommitter;

/** Checks timestamps, and transactions built from the low-level 2PC API of client-java. */
final class TxnApi {
  /** Retry budget. client-java uses all of it even for a non-retryable error. */
  private static final int BACK_OFF_MS = 5_000;

  /** A lock TTL that does not expire during a check. */
  private static final long LONG_LOCK_MS = 600_000;

  private static final long SHORT_LOCK_MS = 400;

  private final TiSession session;
  private final KVClient client;

  private TxnApi(TiSession session) {
    this.session = session;
    this.client = session.createKVClient();
  }

  static int run(String pd) throws Exception {
    Checks checks = new Checks();
    try (TiSession session = TiSession.create(Main.configure(TiConfiguration.createDefault(pd)))) {
      TxnApi api = new TxnApi(session);
      checks.run("timestamps-grow", api::timestampsGrow);
      checks.run("timestamps-of-many-callers", api::timestampsOfManyCallers);
      checks.run("commit-and-read", api::commitAndRead);
      checks.run("delete", api::delete);
      checks.run("large-transaction", api::largeTransaction);
      checks.run("snapshot-at-old-timestamp", api::oldSnapshot);
      checks.run("batch-get", api::batchGet);
      checks.run("write-conflict", api::writeConflict);
      checks.run("dead-before-commit-is-rolled-back", api::deadBeforeCommit);
      checks.run("dead-after-primary-is-committed", api::deadAfterPrimary);
    }
    return checks.exitCode();
  }

  private static ByteString key(String keyPrefix, int i) {
    return ByteString.copyFromUtf8(String.format("txn/%s/%06d", keyPrefix, i));
  }

  private static ByteString value(int i) {
    return ByteString.copyFromUtf8("value of " + i);
  }

  private static List<Pair> pairs(String keyPrefix, int count, int valuesFrom) {
    return IntStream.range(0, count).mapToObj(i -> new Pair(key(keyPrefix, i), value(valuesFrom + i))).toList();
  }

  private BackOffer backOffer() {
    return ConcreteBackOffer.newCustomBackOff(BACK_OFF_MS, session.getPDClient().getClusterId());
  }

  /** Gets a timestamp. Each call opens a TSO stream, sends one request, half-closes it and expects one response. */
  private long now() {
    return session.getTimestamp().getVersion();
  }

  /** A transaction that is driven step by step. The first pair is the primary; an empty value is a delete. */
  private final class Txn implements AutoCloseable {
    private final long startTs;
    private final List<Pair> pairs;
    private final TwoPhaseCommitter committer;

    Txn(List<Pair> pairs, long lockMs) {
      this.startTs = now();
      this.pairs = pairs;
      this.committer = new TwoPhaseCommitter(session, startTs, lockMs);
    }

    void prewrite() {
      byte[] primary = pairs.getFirst().key().toByteArray();
      committer.prewritePrimaryKey(backOffer(), primary, pairs.getFirst().value().toByteArray());
      if (pairs.size() > 1) {
        Stream<BytePairWrapper> secondaries =
            pairs.stream()
                .skip(1)
                .map(pair -> new BytePairWrapper(pair.key().toByteArray(), pair.value().toByteArray()));
        committer.prewriteSecondaryKeys(primary, secondaries.iterator(), BACK_OFF_MS);
      }
    }

    long commitPrimary() {
      long commitTs = now();
      committer.commitPrimaryKey(backOffer(), pairs.getFirst().key().toByteArray(), commitTs);
      return commitTs;
    }

    void commit() {
      prewrite();
      long commitTs = commitPrimary();
      if (pairs.size() > 1) {
        Stream<ByteWrapper> secondaries = pairs.stream().skip(1).map(pair -> new ByteWrapper(pair.key().toByteArray()));
        committer.commitSecondaryKeys(secondaries.iterator(), commitTs, BACK_OFF_MS);
      }
    }

    @Override
    public void close() throws Exception {
      committer.close();
    }
  }

  private void commit(List<Pair> pairs) throws Exception {
    try (Txn txn = new Txn(pairs, LONG_LOCK_MS)) {
      txn.commit();
    }
  }

  private List<Pair> scan(String keyPrefix, long version) {
    return Pair.of(client.scan(key(keyPrefix, 0), key(keyPrefix, 999_999), version));
  }

  private void timestampsGrow() {
    long last = 0;
    for (int i = 0; i < 200; i++) {
      long next = now();
      assertTrue("a timestamp went back", next > last);
      last = next;
    }
  }

  private void timestampsOfManyCallers() {
    List<CompletableFuture<List<Long>>> callers = new ArrayList<>();
    for (int caller = 0; caller < 8; caller++) {
      callers.add(CompletableFuture.supplyAsync(() -> Stream.generate(this::now).limit(50).toList()));
    }
    Set<Long> all = new HashSet<>();
    for (CompletableFuture<List<Long>> caller : callers) {
      List<Long> own = caller.join();
      assertEquals("a caller's timestamps in order", own.stream().sorted().toList(), own);
      all.addAll(own);
    }
    assertEquals("different timestamps", 400, all.size());
  }

  private void commitAndRead() throws Exception {
    List<Pair> pairs = pairs("commit", 10, 0);
    commit(pairs);
    assertEquals("scan", pairs, scan("commit", now()));
    assertEquals("get", value(3), client.get(key("commit", 3), now()));
    // This client shows a missing key as an empty value.
    assertEquals("missing", ByteString.EMPTY, client.get(key("commit", 10), now()));
    assertEquals("snapshot", value(4), session.createSnapshot().get(key("commit", 4)));
  }

  private void delete() throws Exception {
    commit(pairs("delete", 3, 0));
    commit(List.of(new Pair(key("delete", 0), ByteString.EMPTY), new Pair(key("delete", 2), ByteString.EMPTY)));
    assertEquals("left", List.of(new Pair(key("delete", 1), value(1))), scan("delete", now()));
  }

  private void largeTransaction() throws Exception {
    List<Pair> pairs = pairs("large", 5_000, 0);
    commit(pairs);
    assertTrue("5,000 keys read back as committed", pairs.equals(scan("large", now())));
  }

  private void oldSnapshot() throws Exception {
    List<Long> before = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      before.add(now());
      commit(pairs("snapshot", 2, 10 * i));
    }
    assertEquals("before the first write", List.of(), scan("snapshot", before.get(0)));
    for (int i = 1; i < 5; i++) {
      assertEquals("before write " + i, pairs("snapshot", 2, 10 * (i - 1)), scan("snapshot", before.get(i)));
    }
  }

  private void batchGet() throws Exception {
    List<Pair> pairs = pairs("batch", 2_000, 0);
    commit(pairs);
    List<ByteString> requested = new ArrayList<>(pairs.stream().map(Pair::key).toList());
    requested.add(key("batch", 9_999));
    List<Pair> got = new ArrayList<>(Pair.of(client.batchGet(backOffer(), requested, now())));
    got.removeIf(pair -> pair.value().isEmpty());
    got.sort((a, b) -> ByteString.unsignedLexicographicalComparator().compare(a.key(), b.key()));
    assertEquals("batch get", pairs, got);
  }

  private void writeConflict() throws Exception {
    try (Txn late = new Txn(pairs("conflict", 1, 2), LONG_LOCK_MS)) {
      commit(pairs("conflict", 1, 1));
      assertThrows(TiBatchWriteException.class, "a prewrite after a commit", late::prewrite);
    }
    assertEquals("after the conflict", pairs("conflict", 1, 1), scan("conflict", now()));
  }

  private void deadBeforeCommit() throws Exception {
    List<Pair> old = pairs("dead", 3, 0);
    commit(old);
    try (Txn dead = new Txn(pairs("dead", 3, 100), SHORT_LOCK_MS)) {
      dead.prewrite();
      TimeUnit.MILLISECONDS.sleep(2 * SHORT_LOCK_MS);
      assertEquals("scan over dead locks", old, scan("dead", now()));
      assertEquals("get", value(0), client.get(key("dead", 0), now()));
      assertThrows(KeyException.class, "the commit of what was rolled back", dead::commitPrimary);
    }
    commit(pairs("dead", 3, 200));
    assertEquals("written again", pairs("dead", 3, 200), scan("dead", now()));
  }

  private void deadAfterPrimary() throws Exception {
    commit(pairs("primary", 3, 0));
    List<Pair> pairs = pairs("primary", 3, 100);
    try (Txn dead = new Txn(pairs, LONG_LOCK_MS)) {
      dead.prewrite();
      dead.commitPrimary();
    }
    assertEquals("scan over locks of a committed transaction", pairs, scan("primary", now()));
  }
}
