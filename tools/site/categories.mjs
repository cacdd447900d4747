// The categories of the API reference, in the order of their pages.

/** The packages on the first page. The other entry points of a package follow its main one. */
export const packageCategories = {
  'Build an application': 'kv client admin',
  'Run a node': 'server status-server dashboard access-control keyspace-control coprocessor cluster-records',
  'Interfaces and their implementations': 'core rocksdb-engine sqlite-engine memory file-io file-io-native',
  'Components that work alone':
    'raft raft-engine pd-scheduler flow-control pessimistic-lock api-v2 profiler wasm proto',
  Testing: 'testkit fault-injection',
}

/**
 * The exports of each entry point. A category is a list of selectors, separated by spaces:
 *
 * - A path below `src` or `compliance`, such as `key.ts` or `txn/*`, selects what those files declare. `*` matches any
 *   text, and the longest matching path wins.
 * - A name selects that export, whatever its file. The first selector must be the name that a user starts with.
 *
 * Exports are listed in the order of their selectors. Error classes need no selector: they come last, under "Errors".
 * Nor do the entry points of generated wire messages.
 */
export const exportCategories = {
  'access-control': { Module: 'accessControl *' },
  'keyspace-control': { Module: 'keyspaceControl *' },
  admin: {
    'Backup and restore': 'backUpCluster restoreCluster verifyBackup describeBackup backup/*',
    Maintenance: 'collectGarbage deleteKeyspace maintenance/*',
    Diagnosis: 'inspectDataDirectory doctor/*',
    'Disaster recovery': 'removeFailedStores recovery/*',
    Errors: 'RecordKind',
  },
  'api-v2': { 'API versions': 'v2 v*', 'Keys and keyspaces': 'key*' },
  client: {
    Client: 'createClient TikvClient client.ts bytes.ts follower-reader.ts',
    Transactions: 'Transaction PessimisticTransaction txn/*',
    Snapshots: 'txn/snapshot* SnapshotAtOptions',
    'Raw API': 'raw-*',
    'Change feeds': 'Changes changes/*',
    'Import and maintenance': 'txn/importer.ts txn/key-versions.ts txn/scan-and-resolve-locks.ts gc.ts',
    Tuning: `TxnClientOptions RawClientOptions batch-transport.ts region-cache.ts
      txn/background-tasks.ts txn/lock-resolver.ts txn/mem-buffer.ts`,
    Errors: 'backoff-config.ts *errors.ts',
  },
  'client/compliance': { Transactions: 'txnClientCases txn-*', 'Raw API': 'raw-*' },
  'client/grpc': { Connection: 'connect *' },
  'client/pd-http': { Client: 'PdHttpClient *', Responses: 'pd-http/pd-responses.ts' },
  'cluster-records': {
    'Reading and writing': 'TypedRecord record.ts catalog.ts',
    'Backups and stores': 'backups.ts stores.ts store-drain.ts',
    'GC and TiDB': 'gc.ts tidb.ts',
    'Access control and keyspaces': 'access.ts keyspaces.ts',
    Requests: 'request-sources.ts rejection.ts',
  },
  coprocessor: { Module: 'coprocessor' },
  core: {
    'Key-value engine': 'KvEngine kv-engine.ts column-family.ts',
    'File system': 'FileSystem File file-system.ts',
    'Raft log and transport': 'raft-log-engine.ts Transport transport.ts',
    'Time and randomness': 'Clock *clock.ts Random *random.ts',
    Regions: 'Region region.ts RegionObserver region-observer.ts',
    'Replicated storage': 'kv.ts replica-read.ts range-scan.ts',
    'Placement Driver': 'PlacementDriver placement-driver.ts region-operator.ts cluster-records.ts unsafe-recovery.ts',
    Timestamps: 'Timestamp timestamp.ts',
    'Pessimistic locks': 'MemoryLocks memory-lock* WaiterManager waiter-manager.ts',
    'Flow control': 'WriteAdmission write-admission.ts FlowControlFactors flow-control-factors.ts',
    'API versions': 'api-version.ts',
    RPC: 'Rpc rpc* field-budget.ts',
    'Custom commands': 'custom-command.ts',
    HTTP: 'HttpRoute http-*',
    'Metrics and logs': 'Telemetry *telemetry.ts Logger logger.ts memory-tracker.ts loop-delay.ts',
    'Checksums and compression': 'checksum.ts compressor.ts',
    'Bytes and promises': 'byte-order.ts byte-count.ts maybe-promise.ts steps.ts',
    Errors: 'StrataError CodedError write-outcome.ts',
  },
  'core/compliance': {
    'Engines and files': 'kvEngineCompliance kv-engine* raft-log-engine.ts file-system.ts checksum.ts compressor.ts',
    'Regions and transactions': 'kv* region-observer* api-version.ts memory-locks.ts waiter-manager.ts',
    'Flow control': 'write-admission.ts flow-control-factors.ts',
    'Cluster and network': 'placement-driver* cluster-records.ts rpc* transport.ts',
    'Time, randomness and metrics': 'clock.ts random.ts telemetry.ts',
    'Test runner': 'test-api.ts',
  },
  dashboard: { Module: 'dashboard *' },
  'fault-injection': {
    Module: 'faultInjection Faults *',
    Rules: 'FaultRule fault-rule.ts',
    'Strict mode': 'strictMode strict/*',
  },
  'file-io': { 'File system': 'createNodeFileSystem' },
  'file-io-native': { 'File system': 'openNativeFileSystem *' },
  'flow-control': {
    Controller: 'FlowController controller/* write-throttle.ts',
    'Built-in policies': 'adaptive/* tikv/* thresholds.ts',
    'Your own policy': 'FlowPolicy flow-policy.ts',
  },
  'flow-control/level': { Signals: 'levelSignals *' },
  'flow-control/rocksdb': { Signals: 'rocksdbSignals *' },
  kv: {
    Database: 'open database.ts location.ts connection.ts',
    'Subspaces and transactions': 'Subspace Transaction subspace.ts',
    Reads: 'Reader layout.ts reader.ts',
    'Keys and values': 'key.ts Codec codec.ts',
    Watches: 'Watch watch.ts',
  },
  'kv/keyv': { Adapter: 'KeyvStore' },
  'kv/level': { Adapter: 'KvLevel' },
  'kv/queue': { Queue: 'Queue *' },
  'kv/structured': { Codec: 'structuredCodec' },
  'kv/unstorage': { Adapter: 'kvDriver *' },
  memory: {
    Engines: 'createMemoryEngine memory-raft-log.ts',
    Disk: 'memory-disk.ts',
    RPC: 'in-process-rpc.ts',
    'Test doubles': 'memory-cluster-records.ts scripted-*',
  },
  'pd-scheduler': {
    'Built-in schedulers and checkers': 'createScheduler built-in-scheduler.ts checkRegion checker-controller.ts',
    'Your own scheduler': 'Scheduler scheduler* region-sampling.ts',
    'Cluster view': 'createClusterView cluster-description.ts *cluster-view.ts regions/* flow/*',
    Operators: 'OperatorPlan operator* leader-eviction.ts replica-move.ts',
    'Placement rules': 'PlacementRule placement/*',
    Configuration: 'pd-*',
  },
  'pessimistic-lock': {
    'Locks for an application': 'KeyLocks key-locks.ts',
    'Lock table': 'createLockTable lock-table.ts',
    'Lock waits': 'waiter-manager.ts fingerprint.ts',
    'Deadlock detection': 'deadlock-detector.ts wait-for-graph.ts deadlock-client.ts',
  },
  profiler: {
    Recording: 'startProfiler continuous-profiler.ts cpu/* interval-recorder.ts store/*',
    Profiles: 'profile.ts loop-load.ts',
  },
  'profiler/memory': { 'Memory breakdown': 'memoryBreakdown *' },
  'profiler/stacks': { Profiles: 'decodeProfile *', Analysis: 'stacks/stack-tree.ts stacks/f*' },
  proto: { Services: 'tikvMethods *methods.ts', Commands: 'CommandName commands.ts', Messages: 'MessageDefinition *' },
  raft: {
    Nodes: 'SyncNode node/* raft-options.ts role.ts logger.ts',
    'Log and storage': 'storage.ts log/* entry.ts HardState Snapshot',
    Messages: 'Message message.ts',
    Membership: 'conf-* membership/* quorum/*',
    'Reads and leases': 'raft-core.ts lease.ts vote-hold.ts',
    'Replication progress': 'Progress progress/*',
  },
  'raft/replica': { 'Replicated state machine': 'startReplica *', Storage: 'replica/durable-storage.ts' },
  'raft/wire': { 'Wire format': 'encodeMessage decodeMessage *' },
  'raft-engine': {
    Engine: 'openRaftEngine raft-engine.ts options.ts listener.ts',
    'File format': 'format/*',
    Migration: 'copy-raft-logs.ts',
  },
  'raft-engine/kv-engine': { 'Raft log in a key-value engine': 'openKvRaftLog *' },
  'raft-engine/tools': { Inspection: 'checkLog *', Repair: 'tools/repair*', Conversion: 'tools/convert.ts' },
  'rocksdb-engine': { Engine: 'openRocksdbEngine *', Repair: 'sync-marker.ts' },
  server: {
    Node: 'StorageNode StorageNodeOptions node/* runtime/* parts/implementations.ts',
    Store: 'Store contracts/store.ts contracts/data-changes.ts',
    'Built-in modules': 'defaultModules cdc gc resolvedTs drainWatcher',
    'Your own module': 'defineModule Module contracts/module.ts http/*',
    'Commands and their interceptors': 'CommandInterceptors contracts/commands.ts',
    Parts: 'Parts parts/*',
    Configuration: 'ConfigInput configSchema config/*',
  },
  'sqlite-engine': { Engine: 'openSqliteEngine *', Repair: 'sync-marker.ts' },
  'status-server': { 'Status server': 'statusServer', Profiling: 'profiling/*' },
  testkit: {
    Time: 'simulatedClock simulated-clock.ts event-loop.ts',
    Randomness: 'seed*',
    'File systems': 'faulty-file-system.ts file-fault-rule.ts *file-system.ts',
    Network: 'faulty-rpc.ts in-process-network.ts',
    'Storage without Raft': 'local-*',
  },
  wasm: {
    Checksums: 'createChecksum *checksum.ts',
    Compression: '*compressor.ts lz4-*',
    'Key encoding': 'memcomparable.ts',
    'WebAssembly instances': 'kernels.ts web-assembly.ts',
  },
}
