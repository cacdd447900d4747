/** A message as a plain object, with the field names of the .proto file and enum values by name. Bytes are base64. */
export type Fields = Readonly<Record<string, unknown>>

/** A field or enum value, a request that sets it, and a part of the error. The test adds a valid `context` or `header`. */
export type Rejection = readonly [name: string, path: string, request: Fields, error: string]

const key = btoa('key')
const identity = { namespace_id: 1, keyspace_id: 1 }
const namespace = { namespace_id: 1 }
const txn = { primary_lock: key, start_version: 5 }
const tikv = (method: string) => `/tikvpb.Tikv/${method}`
const keyspace = (method: string) => `/keyspacepb.Keyspace/${method}`
const etcd = (method: string) => `/etcdserverpb.KV/${method}`
const each = (names: string, rejection: (name: string) => Rejection) => names.split(' ').map(rejection)

export const rejected: readonly Rejection[] = [
  ...['KvPrewrite', 'KvGet', 'RawPut', 'UnsafeDestroyRange'].flatMap((method): Rejection[] => [
    ['kvrpcpb.Context.txn_source', tikv(method), { context: { txn_source: 1 } }, 'txn_source'],
    [
      'kvrpcpb.Context.keyspace_identity',
      tikv(method),
      { context: { keyspace_identity: identity } },
      'keyspace_identity',
    ],
    ['kvrpcpb.APIVersion.V3', tikv(method), { context: { api_version: 'V3' } }, 'api_version = 3'],
  ]),
  ...each('Get BatchGet', (name) => [
    `kvrpcpb.${name}Request.need_commit_ts`,
    tikv(`Kv${name}`),
    { need_commit_ts: true },
    'need_commit_ts',
  ]),
  ...each('Commit BatchRollback CheckTxnStatus ResolveLock TxnHeartBeat', (name) => [
    `kvrpcpb.${name}Request.is_txn_file`,
    tikv(`Kv${name}`),
    { is_txn_file: true },
    'is_txn_file is',
  ]),
  [
    'kvrpcpb.TxnInfo.is_txn_file',
    tikv('KvResolveLock'),
    { txn_infos: [{ txn: 5, is_txn_file: true }] },
    'is_txn_file is',
  ],
  ['kvrpcpb.PrewriteRequest.txn_file_chunks', tikv('KvPrewrite'), { ...txn, txn_file_chunks: [1] }, 'txn_file_chunks'],
  ...each('Rollback SharedLock SharedPessimisticLock', (op) => [
    `kvrpcpb.Op.${op}`,
    tikv('KvPrewrite'),
    { ...txn, mutations: [{ op, key }] },
    'cannot carry',
  ]),
  [
    'kvrpcpb.Op.SharedPessimisticLock',
    tikv('KvPessimisticLock'),
    { ...txn, mutations: [{ op: 'SharedPessimisticLock', key }] },
    'mutations of op 8',
  ],
  ['kvrpcpb.PessimisticLockRequest.force', tikv('KvPessimisticLock'), { ...txn, force: true }, 'force is'],
  ...each('Import GC RawCoprocessor FlashbackToVersion PrepareFlashbackToVersion Flush BufferBatchGet', (name) => [
    `tikvpb.BatchCommandsRequest.Request.${name}`,
    tikv('BatchCommands'),
    { requests: [{ [name]: {} }], request_ids: [1] },
    `${name} is not supported`,
  ]),
  ...Object.entries({
    tasks: [{}],
    table_shard_infos: [{}],
    versioned_ranges: [{}],
    max_keys_read: 1,
    paging_size_bytes: 1,
  }).map(
    ([field, value]): Rejection => [`coprocessor.Request.${field}`, tikv('Coprocessor'), { [field]: value }, field],
  ),
  [
    'deadlock.DeadlockRequest.replace_locks_by_keys',
    '/deadlock.Deadlock/Detect',
    { entry: { txn: 1, wait_for_txn: 2 }, replace_locks_by_keys: {} },
    'replace_locks_by_keys',
  ],

  ['pdpb.TsoRequest.dc_location', '/pdpb.PD/Tso', { count: 1, dc_location: 'east' }, 'no timestamp allocator'],
  ...each('GetGCState AdvanceGCSafePoint AdvanceTxnSafePoint SetGCBarrier DeleteGCBarrier', (method) => [
    'pdpb.KeyspaceScope.keyspace_identity',
    `/pdpb.PD/${method}`,
    { keyspace_scope: { keyspace_identity: identity } },
    'must be specified by id',
  ]),
  ...each('LoadKeyspaceByID UpdateKeyspaceState', (name) => [
    `keyspacepb.${name}Request.keyspace_identity`,
    keyspace(name),
    { keyspace_identity: identity },
    'must be specified by id',
  ]),
  [
    'keyspacepb.GetAllKeyspacesRequest.start_keyspace_identity',
    keyspace('GetAllKeyspaces'),
    { start_keyspace_identity: identity },
    'must be specified by id',
  ],
  ...each('LoadKeyspace GetAllKeyspaces', (name) => [
    `keyspacepb.${name}Request.namespace`,
    keyspace(name),
    { namespace },
    'namespace 1',
  ]),
]

/** Honored enum fields with a number that a future version might define. It must not be treated as the default. */
export const unknownEnumValues: readonly Rejection[] = [
  ['kvrpcpb.Context.isolation_level', tikv('KvGet'), { context: { isolation_level: 99 } }, '= 99'],
  ['kvrpcpb.PrewriteRequest.assertion_level', tikv('KvPrewrite'), { ...txn, assertion_level: 99 }, '= 99'],
  [
    'kvrpcpb.PrewriteRequest.pessimistic_actions',
    tikv('KvPrewrite'),
    { ...txn, mutations: [{ key }], pessimistic_actions: [99] },
    '= 99',
  ],
  ['kvrpcpb.Mutation.assertion', tikv('KvPrewrite'), { ...txn, mutations: [{ key, assertion: 99 }] }, '= 99'],
  ['kvrpcpb.RawChecksumRequest.algorithm', tikv('RawChecksum'), { algorithm: 99 }, '= 99'],
  [
    'deadlock.DeadlockRequest.tp',
    '/deadlock.Deadlock/Detect',
    { tp: 99, entry: { txn: 1, wait_for_txn: 2 } },
    'type 99',
  ],
  ['etcdserverpb.RangeRequest.sort_order', etcd('Range'), { key, sort_order: 99 }, 'invalid sort option'],
  ['etcdserverpb.RangeRequest.sort_target', etcd('Range'), { key, sort_target: 99 }, 'invalid sort option'],
  ['etcdserverpb.Compare.target', etcd('Txn'), { compare: [{ key, target: 99 }] }, 'target value 99'],
]

/** Methods that reject every caller but a StrataKV store of the same cluster, whatever the fields. */
export const internalMethods: readonly string[] = ['Raft', 'BatchRaft', 'Snapshot'].map(tikv)
