import type { SeedOptions } from '../run-seed.ts'

export interface CodeChange {
  /** Path of the source file, relative to `packages/`. Default: the bug's `file`. */
  readonly file?: string
  /** Must occur exactly once in the file. */
  readonly find: string
  readonly replacement: string
}

/**
 * A source mutation that is applied to the simulator's bundle of the production code, to verify that the simulator
 * detects the bug. The production code itself contains no flag or failpoint for the bug.
 */
export interface PlantedBug extends CodeChange {
  readonly name: string
  readonly summary: string
  readonly file: string
  readonly extraChanges?: readonly CodeChange[]
  /**
   * Seed options that `--bugs` uses to trigger this bug in fewer seeds. If omitted, seeds with random features must
   * find the bug.
   */
  readonly seedOptions?: SeedOptions
}

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'apply-loop-spins',
    summary: 'ApplyLoop.applied() waits in a loop of microtasks for tasks that were never started',
    file: 'raftstore/src/store/apply-loop.ts',
    find: 'const count = this.#stagedCount\n    this.flush()',
    replacement: 'this.flush(); const count = this.#stagedCount',
    extraChanges: [{ find: "assert(this.#state !== 'idle',", replacement: 'assert(true,' }],
  },
  {
    name: 'deleted-range-hides-lock',
    summary: 'a range of deleted keys is still skipped after a key in it has been locked',
    file: 'mvcc/src/record-cache/record-cache.ts',
    find: "if (change.cf !== 'default') this.deletedRanges",
    replacement: "if (change.cf === 'write') this.deletedRanges",
    seedOptions: { features: ['queue-head'] },
  },
  {
    name: 'changes-lose-key-after-merge',
    summary:
      "a merged region keeps the target's resolved timestamp, which is higher than the timestamp of a lock in the source region",
    file: 'change-feed/src/resolved-timestamps.ts',
    find: 'return this.#tracked.get(regionId)?.latest?.resolvedTs',
    replacement: 'return this.#tracked.has(regionId) ? this.published?.[regionId] : undefined',
    extraChanges: [
      {
        find: 'advanced.push(tracked.latest)',
        replacement: `if (resolvedTs <= ((this.published ??= {})[region.id] ?? 0n)) return
          this.published[region.id] = resolvedTs
          advanced.push(tracked.latest)`,
      },
    ],
  },
  {
    name: 'changes-lose-range',
    summary: 'after a merge and a split, the client subscribes to keys that the region no longer has',
    file: 'client/src/changes/change-feed.ts',
    find: 'isWithinRegion(existingSpan.keys, route)',
    replacement: 'true',
  },
  {
    name: 'changes-lose-commit-on-overflow',
    summary: 'the client does not reread dropped changes that an earlier subscription had delivered',
    file: 'client/src/changes/region-subscription.ts',
    find: 'this.#maxDeliveredTs = resolvedTs',
    replacement: 'this.#maxDeliveredTs = 0n',
  },
  {
    name: 'learner-store-never-starts',
    summary: 'a starting store waits to become leader of every single-voter region, even if its own peer is a learner',
    file: 'raftstore/src/store/raft-store.ts',
    find: 'if (isSoleVoter(replica.region, replica.meta)) await',
    replacement: "if (replica.region.peers.filter(({ role }) => role !== 'learner').length === 1) await",
    seedOptions: { features: ['counter', 'learners', 'power-cuts'], only: true },
  },
  {
    name: 'secondary-taken-for-primary',
    summary:
      'a status check rolls back a secondary key that a stale pessimistic lock names as its primary (tikv#14637)',
    file: 'mvcc/src/actions/txn-status.ts',
    find: 'isEncodedFrom(key, lock.primary) || !(verifyIsPrimary || resolvingPessimisticLock)',
    replacement: 'true',
    seedOptions: { features: ['abandoned-transactions'], only: true },
  },
  {
    name: 'unprotected-primary-rollback',
    summary:
      'the rollback of a primary leaves no record, so a duplicate prewrite revives half the transaction (tikv#16621)',
    file: 'mvcc/src/actions/rollback.ts',
    find: 'const mustProtect = isProtected || isEncodedFrom(key, lock.primary)',
    replacement: 'const mustProtect = isProtected || (lock.forUpdateTs !== 0n && isEncodedFrom(key, lock.primary))',
    seedOptions: { features: ['abandoned-transactions'], only: true },
  },
  {
    name: 'one-phase-commit-fills-disk',
    summary: 'a one-phase commit of short values bypasses the disk-space check',
    file: 'raftstore/src/raft-kv.ts',
    find: 'writeKindOf(changes, context.addsData)',
    replacement: 'writeKindOf(changes, undefined)',
    seedOptions: { features: ['disk-space'], only: true, fault: 'all disks full' },
  },
  {
    name: 'skip-fsync',
    summary: 'the Raft log is acknowledged without being synced',
    file: 'raftstore/src/store/log-writer.ts',
    find: '.write(changes, { sync: true })',
    replacement: '.write(changes, { sync: false })',
    seedOptions: { features: ['ledger', 'power-cuts'], only: true },
  },
  {
    name: 'apply-before-commit',
    summary: 'a leader treats everything in its own log as committed',
    file: 'raft/src/raft-core.ts',
    find: 'const index = jointCommittedIndex(this.voters, (id) => this.progress(id)?.match)',
    replacement: 'const index = this.log.lastIndex',
    seedOptions: { features: ['ledger', 'partitions'], only: true, fault: 'leader isolated with clients' },
  },
  {
    name: 'forget-epoch',
    summary: 'a command is applied to a region whose range or peers have changed since it was proposed',
    file: 'raftstore/src/apply/apply-entry.ts',
    find: 'const rejection = checkCommandEpoch(state.region, command)',
    replacement: 'const rejection = undefined',
    seedOptions: {
      features: ['ledger', 'region-churn', 'deferred-polls', 'slow-disks'],
      only: true,
      fault: 'slow disks',
    },
  },
  {
    name: 'long-lease',
    summary: 'a lease lasts eight times as long as it should, beyond the election timeout',
    file: 'raft/src/lease.ts',
    find: 'elapsedMs < this.#currentDurationMs',
    replacement: 'elapsedMs < 8 * this.#currentDurationMs',
    seedOptions: { features: ['register', 'pauses'], only: true, fault: 'leader paused and isolated with clients' },
  },
  {
    name: 'suspended-lease',
    summary: 'a lease ignores the wall clock, and so outlasts the suspension of its machine',
    file: 'raft/src/lease.ts',
    find: ', now.unixMs - this.#start.unixMs)',
    replacement: ')',
    seedOptions: {
      features: ['register', 'suspensions'],
      only: true,
      fault: 'leader suspended and isolated with clients',
    },
  },
  {
    name: 'vote-during-lease',
    summary: 'a follower votes as soon as it suspects the store of its leader',
    file: 'raftstore/src/replica/replica.ts',
    find: 'this.voteHold.extend(this.#deps.leases.holdFor(status.leaseMs))',
    replacement: '',
    seedOptions: {
      features: ['register', 'partitions', 'fast-failover'],
      only: true,
      fault: 'leader isolated with clients',
    },
  },
  {
    name: 'lease-beyond-holds',
    summary: 'a leader uses its own lease duration, although its voters have a shorter one',
    file: 'raftstore/src/replica/replica.ts',
    find: 'this.reads.onResponse(from.id, status.leaseMs)',
    replacement: '',
    seedOptions: {
      features: ['register', 'partitions', 'mixed-settings'],
      only: true,
      fault: 'leader isolated with clients',
    },
  },
  {
    name: 'compact-ahead',
    summary: "the Raft log is compacted before the engine's write-ahead log is durable",
    file: 'raftstore/src/store/log-compactor.ts',
    find: 'await this.#deps.engine.syncWal()',
    replacement: '',
    seedOptions: { features: ['ledger', 'short-logs', 'power-cuts'], only: true },
  },
  {
    name: 'deposed-read',
    summary: 'a leader serves lease reads after its lease has expired',
    file: 'raft/src/lease.ts',
    find: 'return term === this.#term && elapsedMs < this.#currentDurationMs',
    replacement: 'return term === this.#term',
    seedOptions: { features: ['register', 'pauses'], only: true, fault: 'leader paused and isolated with clients' },
  },
  {
    name: 'read-unapplied',
    summary: 'a read does not wait for writes that were acknowledged but are not yet applied',
    file: 'raftstore/src/replica/replica-reads.ts',
    find: 'return this.#awaitApplied(this.#visibleIndex)',
    replacement: 'return undefined',
    seedOptions: { features: ['register'], only: true },
  },
  {
    name: 'write-in-new-term',
    summary: 'a command writes in the current term, although it took its snapshot in an earlier term',
    file: 'storage/src/command-scheduler.ts',
    find: 'epoch: snapshot.region?.epoch, term: snapshot.term }',
    replacement: 'epoch: snapshot.region?.epoch }',
    seedOptions: { features: ['register', 'leader-churn', 'no-record-cache'], only: true },
  },
  {
    name: 'rejection-after-proposal',
    summary: 'a write that Raft has accepted and may still apply is rejected with a region error',
    file: 'raftstore/src/replica/proposer.ts',
    find: 'return new WriteOutcomeUnknownError(this.#deps.regionId, reason, cause === undefined ? undefined : { cause })',
    replacement: 'return new NotLeaderError(this.#deps.regionId, undefined)',
    seedOptions: { features: ['register', 'disk-errors'], only: true, fault: 'sync fails after writing' },
  },
  {
    name: 'failure-for-unknown',
    summary: 'a write with an unknown outcome is reported to the client as failed',
    file: 'tikv-service/src/error-mapping.ts',
    find: 'throw undeterminedStatus(error)',
    replacement: 'return errorResponses.command(error)',
    seedOptions: { features: ['register', 'disk-errors'], only: true, fault: 'sync fails after writing' },
  },
  {
    name: 'unsettled-proposals',
    summary: 'the proposals of a deposed leader never get a response',
    file: 'raftstore/src/replica/proposals.ts',
    find: 'return proposal.index === index ? proposal.term !== term : proposal.index > index && proposal.term < term',
    replacement: 'return false',
    seedOptions: { features: ['ledger', 'presplit', 'partitions'], only: true, fault: 'store isolated from stores' },
  },
  {
    name: 'close-waits-for-quorum',
    summary: 'a store that is shutting down waits indefinitely for unreachable stores',
    file: 'server/src/store/open-store.ts',
    find: 'void raftStore.close().catch(() => {})',
    replacement: 'undefined',
    seedOptions: { features: ['ledger', 'restarts'], only: true, fault: 'store closed without quorum' },
  },
  {
    name: 'close-waits-for-safe-point',
    summary: 'a store that is shutting down waits for a response from an unreachable PD',
    file: 'storage/src/gc/gc-worker.ts',
    find: 'this.#timer?.cancel()',
    replacement: 'this.#timer?.cancel(); await this.polling',
    extraChanges: [{ find: 'void this.#checkSafePoint()', replacement: 'this.polling = this.#checkSafePoint()' }],
    seedOptions: { features: ['restarts'], only: true, fault: 'store closed without PD' },
  },
  {
    name: 'impatient-start',
    summary: 'a store exits if PD is unreachable at startup',
    file: 'grpc/src/pd-connection.ts',
    find: 'if (!(error instanceof PdUnavailableError))',
    replacement: '',
    seedOptions: { features: ['restarts'], only: true, fault: 'store started without PD' },
  },
  {
    name: 'malformed-boundary',
    summary: 'the client decodes region boundaries, which may be arbitrary bytes, as transactional keys',
    file: 'client/src/txn/region-boundary.ts',
    find: 'const key: number[] = []',
    replacement:
      "if (boundary.length % 9 !== 0) throw new Error('malformed memcomparable bytes'); const key: number[] = []",
    seedOptions: { features: ['bank', 'presplit'], only: true },
  },
  {
    name: 'locks-left-behind',
    summary: "a leader transfer or merge drops the leader's in-memory pessimistic locks",
    file: 'pessimistic-lock/src/lock-table.ts',
    find: 'const writes = buildLockWrites(state.entries, maxWriteBytes).map(write)',
    replacement: 'const writes = []',
    seedOptions: { features: ['held-locks'], only: true },
  },
  {
    name: 'locks-lost-on-split',
    summary: 'in-memory pessimistic locks do not move to the regions that a split creates',
    file: 'pessimistic-lock/src/lock-table.ts',
    find: 'entries.moveTo(targetLocks, entry)',
    replacement: 'entries.delete(entry)',
    seedOptions: { features: ['held-locks'], only: true },
  },
  {
    name: 'stale-locks',
    summary:
      "a store keeps a region's in-memory pessimistic locks after losing leadership, and uses them when re-elected",
    file: 'pessimistic-lock/src/lock-table.ts',
    find: 'state.entries.clear()',
    replacement: 'unclaimed.set(id, state.entries)',
    extraChanges: [{ find: 'if (!isFirstLeader)', replacement: 'if (false)' }],
    seedOptions: { features: ['held-locks'], only: true },
  },
  {
    name: 'unbounded-max-ts',
    summary: 'a read at a future timestamp pushes later commit timestamps into the future, where no reader sees them',
    file: 'storage/src/timestamp-guard.ts',
    find: 'return timestamp <= this.#lastIssuedTs ||',
    replacement: 'return true ||',
    seedOptions: { features: ['future-reads'], only: true },
  },
  {
    name: 'future-push',
    summary: "a reader pushes a lock's min_commit_ts into the future, and a one-phase commit follows it there",
    file: 'storage/src/commands/txn-status.ts',
    find: 'confirm(pushedPastTs)',
    replacement: 'confirm(0n)',
    extraChanges: [
      { file: 'storage/src/commands/prewrite.ts', find: 'confirm(boundTs)', replacement: 'confirm(0n)' },
      {
        file: 'storage/src/commands/prewrite.ts',
        find: 'isIssued(this.minCommitTs - 1n)',
        replacement: 'isIssued(0n)',
      },
    ],
    seedOptions: { features: ['future-reads'], only: true },
  },
  {
    name: 'lock-over-future-version',
    summary: "a fair lock is taken over another client's version in the future, and the transaction commits above it",
    file: 'storage/src/commands/pessimistic-lock.ts',
    find: 'confirm(conflictTs)',
    replacement: 'confirm(0n)',
    extraChanges: [
      { file: 'storage/src/timestamp-guard.ts', find: 'maxDriftMs = 1', replacement: 'maxDriftMs = 500' },
      { file: 'client/src/txn/lock-acquisition.ts', find: 'timestamp >= commitTs', replacement: 'true' },
      { file: 'client/src/txn/held-locks.ts', find: 'readTs >= this.#forUpdateTs', replacement: 'true' },
      {
        file: 'client/src/txn/held-locks.ts',
        find: 'this.#forUpdateTs = readTs',
        replacement: 'readTs; this.#raiseForUpdateTs(readTs)',
      },
    ],
    seedOptions: { features: ['future-reads'], only: true },
  },
  {
    name: 'read-below-safe-point',
    summary: 'a read below the GC safe point succeeds and returns whichever versions GC has not removed',
    file: 'storage/src/gc/safe-point-guard.ts',
    find: 'timestamp < this.#safePoint',
    replacement: 'false',
    seedOptions: { features: ['gc'], only: true },
  },
  {
    name: 'gc-overrules-application',
    summary: 'built-in GC ignores an application that requests a lower safe point',
    file: 'pd-server/src/gc-safe-points.ts',
    find: 'caller !== builtInGcCaller && requested > 0n',
    replacement: 'false',
    seedOptions: { features: ['gc'], only: true },
  },
  {
    name: 'lost-refund',
    summary: "flow control does not refund a failed write's bytes, so it throttles for writes that never happened",
    file: 'storage/src/command-scheduler.ts',
    find: 'this.#deps.admission.refund(task.refundableBytes)',
    replacement: '',
    seedOptions: { features: ['ledger', 'leader-churn'], only: true },
  },
  {
    name: 'unvalidated-pd-record',
    summary: 'PD replicates a record that its members cannot apply or load',
    file: 'pd-server/src/member/member-node.ts',
    find: 'validateChanges(changes)',
    replacement: '',
    extraChanges: [
      {
        file: 'pd-server/src/member/membership-changes.ts',
        find: "checkArgument('member', info, isMemberInfo)",
        replacement: '',
      },
    ],
    seedOptions: { features: ['pd-membership'], only: true, fault: 'malformed PD request' },
  },
  {
    name: 'two-pd-clusters',
    summary: 'a standalone PD node assumes that unresponsive members have no data',
    file: 'pd-server/src/member/group-discovery.ts',
    find: 'if (unresponsive.length > 0)',
    replacement: 'if (unresponsive.length > 0 && ownClusterId === undefined)',
    seedOptions: { features: ['pd-formation'], only: true },
  },
  {
    name: 'foreign-pd-ends-search',
    summary: 'one response from another cluster ends the search for the PD leader',
    file: 'grpc/src/pd-members.ts',
    find: '++mismatchCount < this.addresses.length',
    replacement: 'false',
    seedOptions: { features: ['pd-membership'], only: true, fault: "foreign PD at a member's address" },
  },
  {
    name: 'stale-pd-members',
    summary: 'the list of PD members is refreshed only after a failure',
    file: 'grpc/src/pd-members.ts',
    find: 'if (this.#isClosed) return',
    replacement: 'return;',
    seedOptions: { features: ['pd-membership'], only: true, fault: 'all PD members replaced' },
  },
  {
    name: 'startup-gives-up-on-pd',
    summary: 'only the first PD call of a starting store is retried without limit',
    file: 'grpc/src/pd-connection.ts',
    find: 'startup === undefined || startup.isCancelled()',
    replacement: 'true',
    seedOptions: { features: ['pd-pause-at-startup'], only: true },
  },
  {
    name: 'deposed-timestamps',
    summary: 'a PD member allocates timestamps after its lease has expired, although another member may be the leader',
    file: 'pd-server/src/member/member-node.ts',
    find: 'return this.activeLeaderTerm === term && this.#lease.isValid(term)',
    replacement: 'return this.activeLeaderTerm === term',
    seedOptions: { features: ['pd-faults'], only: true, fault: 'PD member paused and isolated with clients' },
  },
  {
    name: 'resolved-without-memory-locks',
    summary: 'resolved timestamps ignore in-memory locks, so changes commit below a resolved timestamp',
    file: 'change-feed/src/resolved-timestamps.ts',
    find: 'writes.minLockTs(tracked.region)',
    replacement: 'undefined',
    seedOptions: { features: ['changes', 'slow-disks'], only: true, fault: 'slow disks' },
  },
  {
    name: 'kv-consumer-stops',
    summary: "the owner's client closes with its node, so a restart of the node silently ends its queue consumers",
    file: 'server/src/embedded/embedded-database.ts',
    find: 'get client(): TikvClient {',
    replacement: 'get client(): TikvClient { if (this.#localNode()) return this.#node.client;',
    extraChanges: [
      {
        file: 'server/src/embedded/local-node.ts',
        find: 'store.observe({',
        replacement: `const keyspace = this.greeting.hasKeyspaces ? { id: 0, name: 'DEFAULT' } : undefined
          this.client = runtime.stack.use(store.createClient({ keyspace, retriesDiskFull: false, localCommit: this.commit }))
          store.observe({`,
      },
      {
        file: 'kv/src/queue-consumer.ts',
        find: '!isClosed || !this.#closing.signal.aborted',
        replacement: '!isClosed',
      },
    ],
    seedOptions: { kv: true },
  },
  {
    name: 'kv-wrong-context',
    summary: 'a write that has waited for a slot runs in the asynchronous context of the write that has freed one',
    file: 'kv/src/connection.ts',
    find: 'slot.then(() => this.#run(write, body))',
    replacement: `new Promise((resolve) => {
      write.resume = () => { write.resume = undefined; resolve(this.#run(write, body)) }
    })`,
    extraChanges: [{ file: 'kv/src/slots.ts', find: 'void inBackground(', replacement: 'void ((run) => run())(' }],
    seedOptions: { kv: true },
  },
  {
    name: 'kv-job-id-loses-job',
    summary: 'a job that is enqueued under the ID of a running job is dropped as its duplicate',
    file: 'kv/src/job-ids.ts',
    find: 'if (holder?.sequence !== sequence) return',
    replacement: `if (holder?.sequence !== sequence) return
      for (const { key, value } of (await this.#read(tx, id, maxDeleteCount)).pending) tables.deleteWaiting(tx, value, key)`,
    seedOptions: { kv: true },
  },
  {
    name: 'log-grows-while-store-is-down',
    summary: 'the limits of the Raft log count only the entries in the cache',
    file: 'raftstore/src/replica/peer-storage.ts',
    find: 'return this.bytesBetween(this.#truncated, this.#lastIndex)',
    replacement: 'return this.#cacheBytes',
    seedOptions: { lasting: true, fault: 'store down', minutes: 8, roundCount: 1 },
  },
  {
    name: 'leader-goes-to-backlog',
    summary: 'a replica counts as caught up as soon as it has the entries, whether or not it has applied them',
    file: 'raftstore/src/replica/followers.ts',
    find: 'return !status.isBehind && status.appliedIndex >= index',
    replacement: 'return this.#replica.node.progress.get(id)!.match >= index',
    extraChanges: [
      { find: "return status.isBehind ? 'behind' : 'current'", replacement: "return 'current'" },
      {
        file: 'raftstore/src/health/store-health.ts',
        find: 'this.#enter(this.#currentState())',
        replacement: "this.#enter('normal')",
      },
    ],
    seedOptions: { lasting: true, fault: 'restart with a backlog', roundCount: 1 },
  },
  {
    name: 'full-follower-takes-entries',
    summary: 'a follower accepts replicated data however full its disk is',
    file: 'raftstore/src/replica/followers.ts',
    find: "diskUsage !== 'normal' || !acceptsEntries",
    replacement: '!acceptsEntries',
    extraChanges: [
      {
        file: 'raftstore/src/replica/status-reporter.ts',
        find: 'if (!diskSpace.acceptsEntries) return false',
        replacement: '',
      },
    ],
    seedOptions: { lasting: true, fault: 'disk nearly full', minutes: 8, roundCount: 1 },
  },
  {
    name: 'slow-disk-ignores-peers',
    summary: 'a disk counts as slow although its peers are just as slow',
    file: 'pd-scheduler/src/slow-store-detector.ts',
    find: 'const slowRatio = 5',
    replacement: 'const slowRatio = 1',
    seedOptions: { lasting: true, fault: 'equally slow disks', minutes: 5, roundCount: 1 },
  },
  {
    name: 'slow-disk-keeps-leaders',
    summary: 'a disk counts as slow only when it has all but stopped',
    file: 'pd-scheduler/src/slow-store-detector.ts',
    find: 'logLatencyMs: 20,',
    replacement: 'logLatencyMs: 20_000,',
    seedOptions: { lasting: true, fault: 'slow disk', minutes: 5, roundCount: 1 },
  },
  {
    name: 'drain-ignores-pd-quorum',
    summary: 'drain calls a node safe to stop although PD needs its member',
    file: 'stratakv/src/drain/store-drainer.ts',
    find: 'remaining.length * 2 <= voters.length',
    replacement: 'false',
    seedOptions: { lasting: true, fault: 'PD member down', minutes: 8, roundCount: 1 },
  },
]
