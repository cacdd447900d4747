import * as v from 'valibot'
import { apiVersionKeys, causalTsKeys } from './api-version-keys.ts'
import { dashboardKeys } from './dashboard-keys.ts'
import { flowKeys } from './flow-keys.ts'
import {
  address,
  addresses,
  type ConfigValues,
  duration,
  durationOrMs,
  flag,
  integer,
  labels,
  names,
  oneOf,
  online,
  optionalPath,
  orAuto,
  path,
  schema,
  size,
} from './key-types.ts'
import { pdKeys } from './pd-keys.ts'
import { raftKeys } from './raft-keys.ts'
import { rocksdbKeys } from './rocksdb-keys.ts'
import { splitKeys } from './split-keys.ts'

/** The TiKV release that StrataKV implements, and the default of `server.advertise-version`. */
const tikvVersion = '6.1.0'

/** A semantic version without build metadata, from 6.1 on. */
const versionPattern = /^(6\.[1-9]\d?|([7-9]|[1-9]\d)\.[1-9]?\d)\.[1-9]?\d(-[a-z]{1,16}(\.[1-9]?\d)?)?$/

/** Values of `storage.io-backend`. */
export type IoBackend = 'auto' | 'node' | 'native' | 'native-direct' | 'native-uring'

/**
 * The core config keys, which every node has. Modules add their own. Keys that also exist in TiKV have the same name
 * and usually the same default.
 */
export const configKeys = {
  'memory-usage-limit': size(
    '0B',
    { min: '0B' },
    'Memory limit of the node, divided among the block cache, memtables, in-flight writes, responses and the data of the memory engine. 0 = 75% of the memory of the machine or container, as in TiKV.',
  ),

  'log.level': oneOf('info', ['debug', 'info', 'warn', 'error', 'fatal'], 'Messages below this level are not logged.'),
  'log.format': oneOf(
    'text',
    ['text', 'json'],
    "Log format: TiKV's text format, or TiKV's JSON format with one object per line.",
  ),
  'log.file.filename': optionalPath(
    '',
    'Path of the log file. It is rotated when full, to a name such as tikv-2026-11-25T22-28-14.123.log.',
    { whenEmpty: 'standard error' },
  ),
  'log.file.max-size': integer(300, { min: 0, max: 1_048_576 }, 'Maximum size of the log file in MiB. 0 = no limit.'),
  'log.file.max-days': integer(
    0,
    { min: 0, max: 36_500 },
    'Days after which rotated log files are deleted. 0 = never.',
  ),
  'log.file.max-backups': integer(
    0,
    { min: 0, max: 1_000_000 },
    'Maximum number of rotated log files. The oldest are deleted first. 0 = no limit.',
  ),

  'server.addr': address('127.0.0.1:20160', 'Listen address of the store for gRPC.'),
  'server.advertise-addr': address(
    '',
    'Store address advertised to clients. Set it if clients cannot reach the store at server.addr.',
    {
      whenEmpty: 'server.addr',
    },
  ),
  'server.status-addr': address(
    '127.0.0.1:20180',
    'Listen address of the HTTP status server, which serves /status, /metrics, /config, /dashboard/ and the routes of other modules.',
    {
      whenEmpty: 'no status server',
    },
  ),
  'server.advertise-status-addr': address(
    '',
    'Status address advertised to PD. Set it if other machines cannot reach server.status-addr.',
    {
      whenEmpty: 'server.status-addr',
    },
  ),
  'server.advertise-version': schema<string>(v.pipe(v.string(), v.regex(versionPattern)), {
    default: tikvVersion,
    doc: 'The version that the store and the embedded PD report, for tools that check it. From 6.3 on, the coprocessor also evaluates a few casts and JSON functions as a newer TiDB does. Set the same value on all nodes. TiKV does not have this key.',
    expected: 'a version from 6.1 on, such as "6.2.0" or "6.5.0-alpha"',
  }),
  'server.labels': labels(
    'Topology labels of the store, for example { zone = "a", host = "b1" }. With replication.location-labels, PD spreads the replicas of a region across locations. Removing a label here does not remove it from PD: use pd-ctl for that.',
  ),
  'server.graceful-shutdown-timeout': online(
    duration(
      '10s',
      '0s',
      'Maximum time that a node spends at shutdown on transferring its leaders and finishing in-flight commands. Closing its files can take longer if the disk hangs. Newer TiKV versions also have this key, with a default of 20s.',
    ),
  ),
  'server.grpc-concurrent-stream': integer(
    1024,
    { min: 1, max: 65_535 },
    'Maximum number of concurrent gRPC calls per connection. Further calls are queued in the client.',
  ),
  'server.grpc-receive-size-max': size(
    '160MiB',
    { min: '1MiB', max: '1GiB' },
    'Maximum size of a request. TiKV has no limit; this limit keeps a client from exhausting memory.',
  ),
  'server.batch-in-flight-max': integer(
    8192,
    { min: 128, max: 1_000_000 },
    'Maximum number of in-flight commands per BatchCommands stream. At the limit, the server stops reading the stream until some complete. TiKV does not have this key.',
  ),

  'server.raft-client-queue-size': integer(
    8192,
    { min: 1, max: 1_000_000 },
    'Maximum number of Raft messages queued for one store. Further messages are dropped, and Raft resends them later.',
  ),
  'server.raft-msg-max-batch-size': integer(128, { min: 1, max: 8192 }, 'Maximum number of Raft messages per batch.'),
  'server.concurrent-send-snap-limit': integer(
    32,
    { min: 1, max: 1024 },
    'Maximum number of Raft snapshots sent concurrently.',
  ),
  'server.concurrent-recv-snap-limit': integer(
    32,
    { min: 1, max: 1024 },
    'Maximum number of Raft snapshots received concurrently.',
  ),
  'server.snap-max-write-bytes-per-sec': online(
    size(
      '100MiB',
      { min: '0B' },
      'Rate limit for sending Raft snapshots, in bytes per second. 0 = no limit. In TiKV, this limits the disk writes for snapshots.',
    ),
  ),

  'storage.data-dir': path('./stratakv-data', 'The data directory, which holds all persistent state of the node.'),
  'storage.engine': oneOf(
    'auto',
    ['auto', 'rocksdb', 'sqlite', 'memory'],
    'The storage engine. A data directory keeps the one that created it. auto: that engine, or else RocksDB; where RocksDB cannot load, a node outside a cluster uses SQLite. sqlite: slower, but runs wherever Node.js does. memory: data is lost when the process exits. TiKV does not have this key.',
  ),
  'storage.io-backend': oneOf<IoBackend>(
    'auto',
    ['auto', 'node', 'native', 'native-direct', 'native-uring'],
    'The file I/O backend. node: the fs module of Node.js. native: a Rust library with its own threads. native-direct: native with direct I/O (Linux). native-uring: native with io_uring, through the page cache (Linux). auto: native if the library is installed, otherwise node. The storage engine does its own I/O and ignores this key. TiKV does not have this key.',
  ),
  ...apiVersionKeys,
  'storage.max-key-size': size('8KiB', { min: '1B', max: '64KiB' }, 'Maximum size of a key in a write.'),
  'storage.scheduler-concurrency': integer(
    524_288,
    { min: 1, max: 16_777_216 },
    'Number of latch slots. Writes to two keys that share a slot wait for each other.',
  ),
  'storage.scheduler-pending-write-threshold': online(
    size(
      '100MiB',
      { min: '1KiB' },
      'Maximum total size of in-flight write commands. Above it, new writes fail with ServerIsBusy.',
    ),
  ),
  ...flowKeys,

  'storage.reserve-space': online(
    size(
      '64MiB',
      { min: '0B' },
      'Free disk space that the store keeps for deletions and GC, on top of what RocksDB needs for flushes and compactions. Below that, it accepts no new data, from clients or from other stores. Reads, deletes and commits still work. TiKV reserves 5 GB; this default is small so that a node can run on a laptop. 0 = disabled.',
    ),
  ),
  'storage.stores-per-disk': integer(
    1,
    { min: 1, max: 10_000 },
    'Number of stores that share the disk. Each counts only its share of the capacity and the free space. `stratakv server --stores` multiplies it by the number of stores. TiKV does not have this key.',
  ),
  'storage.block-cache.capacity': size(
    '0B',
    { min: '0B' },
    "Size of the engine's cache for uncompressed blocks. 0 = 45% of memory-usage-limit beyond its first GiB, and at least 32MiB. With SQLite, the default is at most 128MiB and the maximum is 1GiB.",
  ),
  'storage.record-cache.capacity': size(
    '0B',
    { min: '0B' },
    'Upper limit for the cache of recently used records, which fills as keys come and go. It never exceeds an eighth of what memory-usage-limit leaves, or 512MiB. 0 = no other limit. TiKV has no such cache.',
  ),
  ...rocksdbKeys,

  ...raftKeys,
  ...splitKeys,

  'pessimistic-txn.wait-for-lock-timeout': online(
    durationOrMs(
      '1s',
      '1ms',
      'Maximum time that a pessimistic transaction waits for a lock. Its client then retries or aborts.',
    ),
  ),
  'pessimistic-txn.wake-up-delay-duration': online(
    durationOrMs(
      '20ms',
      '0s',
      'When a lock is released, the oldest waiting transaction is woken first, and the others after this delay unless the key has been locked again.',
    ),
  ),
  'pessimistic-txn.pipelined': online(
    flag(
      true,
      'Acknowledges pessimistic locks before they are replicated. In rare cases a lock is lost, and its transaction then fails if another transaction has written the key.',
    ),
  ),
  'pessimistic-txn.in-memory': online(
    flag(
      true,
      'Keeps pessimistic locks in memory instead of persisting them, up to a memory limit. Applies only with pessimistic-txn.pipelined.',
    ),
  ),

  ...causalTsKeys,

  'gc.life-time': online(
    duration(
      '10m',
      '1s',
      'How long an overwritten version is retained, and therefore how long a snapshot stays readable. Corresponds to tidb_gc_life_time in TiDB, where the minimum is 10m.',
    ),
  ),

  'security.ca-path': optionalPath(
    '',
    'PEM file with the trusted CA certificates. If set, every client must present a certificate signed by one of them; on the status port, a client may present either a certificate or the cluster token. TiKV requires this file for TLS; here it is optional.',
    { whenEmpty: 'no client certificate authentication' },
  ),
  'security.cert-path': optionalPath(
    '',
    "PEM file with the node's certificate, used on all ports. When the file changes, new connections use the new certificate.",
    { whenEmpty: 'no TLS' },
  ),
  'security.key-path': optionalPath('', 'PEM file with the private key for security.cert-path.', {
    whenEmpty: 'no TLS',
  }),
  'security.cert-allowed-cn': names(
    'Allowed common names of client certificates, besides that of the node certificate. [] = any certificate signed by a trusted CA.',
  ),
  'security.redact-info-log': schema<boolean>(
    v.pipe(
      v.union([v.boolean(), v.picklist(['on', 'off'])]),
      v.transform((value) => value === true || value === 'on'),
    ),
    {
      default: false,
      doc: 'Replaces user keys and values in the log with ?. Errors that clients receive are not changed.',
      expected: 'true or false',
    },
  ),

  ...dashboardKeys,

  'pd.endpoints': addresses(
    'Addresses of an external PD cluster. If set, the node runs no embedded PD and embedded-pd.* has no effect. [] = the node runs an embedded PD.',
  ),
  'embedded-pd.addr': address(
    '127.0.0.1:2379',
    'Listen address of the embedded PD for gRPC and HTTP. TiKV does not have this key.',
  ),
  'embedded-pd.advertise-addr': address(
    '',
    'PD address advertised to clients. Set it if clients cannot reach embedded-pd.addr.',
    {
      whenEmpty: 'embedded-pd.addr',
    },
  ),
  'embedded-pd.join': addresses(
    'Embedded PD addresses of all nodes of the cluster, including this one. Use the same list on every node. The members form one PD cluster, which is available while a majority of the members is up. [] = the embedded PD has a single member.',
  ),
  'embedded-pd.name': schema(v.pipe(v.string(), v.regex(/^[!-~]{0,255}$/)), {
    default: '',
    doc: 'Name of this PD member, unique in the cluster. "" = derived from its address.',
    expected: 'a string of at most 255 ASCII characters without spaces',
  }),
  'embedded-pd.peer-addr': address(
    '',
    "Listen address at which other PD members discover this one, so that embedded-pd.join can list peer addresses as PD's initial-cluster does. All other traffic uses embedded-pd.addr.",
    { whenEmpty: 'no peer port' },
  ),
  'embedded-pd.advertise-peer-addr': address('', "This member's peer address as it appears in embedded-pd.join.", {
    whenEmpty: 'embedded-pd.peer-addr',
  }),
  'embedded-pd.key-visualizer-interval': duration(
    '1m',
    '1s',
    'Time span of one column of the Key Visualizer heatmap. Older columns are merged; with one-minute columns the history covers 5 weeks. Regions must send heartbeats at least this often: see raftstore.pd-heartbeat-tick-interval.',
  ),

  'tick-interval': orAuto(
    duration(
      '250ms',
      '10ms',
      'For a PD with several members: interval between the heartbeats of the leader. It sends them more often if its lease requires that, at least every 600ms. "auto" = an eighth of election-interval.',
    ),
  ),
  'election-interval': orAuto(
    duration(
      '2s',
      '50ms',
      'For a PD with several members: a follower starts an election after this long without a heartbeat. Must be at least five times tick-interval. "auto" = raftstore.store-failure-timeout, or five times tick-interval if that is longer.',
    ),
  ),
  lease: orAuto(
    integer(
      2,
      { min: 1, max: 3600 },
      'For a PD with several members: seconds for which a leader that does not respond keeps its leadership. The longer of this and election-interval applies. "auto" = election-interval.',
    ),
  ),
  ...pdKeys,
} as const

export type ConfigKeyName = keyof typeof configKeys
/** The validated value of every core key. Sizes are in bytes, durations in milliseconds. */
export type Config = ConfigValues<typeof configKeys>

/** Values for some core keys and module keys, in the units of {@link Config}. */
export type ConfigInput = Partial<Config> & Readonly<Record<string, unknown>>
