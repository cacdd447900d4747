const diagnostics = 'Only for logs, traces or metrics.'
const scheduling = 'Affects when the request runs, not its result.'
const statistics = 'Statistics that no scheduler here uses. Placement may differ from PD, data does not.'
const responseOnly = 'Has a meaning only in responses, which use the same message.'
const discovery = 'Clients call this before they know the cluster ID. PD does not check it either.'
const bestEffort = 'Tunes how hard PD tries. The response reports how much has succeeded.'

/** Fields and enum values that are ignored, and why that is safe. The reason also covers everything nested in a field. */
export const hints: readonly (readonly [type: string, names: string, reason: string])[] = [
  [
    'kvrpcpb.Context',
    'record_time_stat record_scan_stat trace_context trace_id trace_control_flags source_stmt',
    diagnostics,
  ],
  ['kvrpcpb.Context', 'task_id busy_threshold_ms resource_control_context', scheduling],
  ['kvrpcpb.Context', 'not_fill_cache', 'Affects only what is cached.'],
  ['kvrpcpb.Context', 'sync_log', 'Obsolete: the store decides when the Raft log is synced, as in TiKV.'],
  ['kvrpcpb.Context', 'applied_index', 'Permits a weaker read than the linearizable one that is served.'],
  [
    'kvrpcpb.Context',
    'disk_full_opt',
    'The store decides which writes a full disk admits. The others fail with an error.',
  ],
  ['kvrpcpb.Context', 'request_origin', 'TiKV relaxes its max_ts check for TiDB. Here all clients get the same check.'],
  ['kvrpcpb.Context', 'keyspace_name keyspace_id', 'In API V2 the prefix of each key selects the keyspace.'],
  ['kvrpcpb.Context', 'buckets_version', 'Regions have no buckets here.'],
  ['coprocessor.Request', 'is_trace_enabled connection_id connection_alias', diagnostics],
  [
    'coprocessor.Request',
    'is_cache_enabled cache_if_match_version',
    'No response is marked as cacheable, so each has the full result.',
  ],
  ['coprocessor.Request', 'schema_ver', 'Only TiFlash needs it. The request describes its columns.'],
  [
    'coprocessor.Request',
    'allow_batch_task_data_merge execute_batch_tasks_serially',
    'They apply to `tasks`, which is rejected.',
  ],
  ['kvrpcpb.CommandPri', 'Low', scheduling],
  [
    'kvrpcpb.CommitRequest',
    'commit_role primary_key use_async_commit',
    'Repeat what the lock records, for diagnostics.',
  ],
  ['kvrpcpb.ResolveLockRequest', 'is_async', 'Permits an early response, and does not require one.'],
  [
    'kvrpcpb.TxnHeartBeatRequest',
    'min_commit_ts',
    'TiKV applies it only to pipelined transactions, which are rejected.',
  ],
  ['kvrpcpb.KvPair', 'error commit_ts', responseOnly],
  ['kvrpcpb.GetLockWaitInfoRequest', 'context', 'The response covers the whole store, as in TiKV.'],
  ['tikvpb.BatchCommandsRequest', 'client_send_time_ns', diagnostics],
  ['tikvpb.BatchCommandsRequest.Request', 'GetHealthFeedback', 'Helps to choose a replica. The response is empty.'],
  ['tikvpb.BatchCommandsRequest.Request', 'BroadcastTxnStatus', 'Fills a cache of what the primary key records.'],
  ['tikvpb.BatchCommandsEmptyRequest', 'delay_time', 'Delays the response to a command that does nothing.'],
  ['deadlock.WaitForEntry', 'wait_time', responseOnly],

  [
    'cdcpb.ChangeDataRequest',
    'notify_txn_status',
    'Stores learn the status from the Raft log. TiKV does not use it either.',
  ],
  ['cdcpb.ChangeDataRequest', 'filter_loop', 'Filters writes with a txn_source, and those are rejected.'],
  ['cdcpb.ChangeDataRequest', 'scan_priority', scheduling],

  ['metapb.Peer', 'is_witness', 'Echoes an operator of PD, and this PD never makes a peer a witness.'],
  ['metapb.Region', 'encryption_meta', 'PD sets it for its own storage. Stores do not.'],
  [
    'metapb.Region',
    'is_in_flashback flashback_start_ts',
    'Reports a state that the store enforces. Stores reject flashback.',
  ],
  [
    'metapb.Store',
    'last_heartbeat physically_destroyed node_state',
    'State that PD maintains and returns. A store does not set it.',
  ],
  ['metapb.Buckets', 'stats period_in_ms', statistics],

  ['pdpb.RequestHeader', 'sender_id', 'Only for calls between PD members, which use another protocol here.'],
  ['pdpb.RequestHeader', 'caller_id caller_component', diagnostics],
  ['pdpb.GetMembersRequest', 'header', discovery],
  ['pdpb.GetClusterInfoRequest', 'header', discovery],
  ['pdpb.AskBatchSplitRequest', 'reason', 'Informs scheduling. The allocated IDs are the same for every reason.'],
  [
    'pdpb.GetAllKeyspacesGCStatesRequest',
    'exclude_global_gc_barriers',
    'There are none: SetGlobalGCBarrier is not served.',
  ],
  [
    'pdpb.RegionHeartbeatRequest',
    'query_stats cpu_usage cpu_stats approximate_kv_size approximate_columnar_kv_size bucket_meta',
    statistics,
  ],
  ['pdpb.RegionHeartbeatRequest', 'replication_status', 'Only for DR auto-sync, which cannot be enabled.'],
  ['pdpb.StoreHeartbeatRequest', 'dr_autosync_status', 'Only for DR auto-sync, which cannot be enabled.'],
  ['pdpb.StoreHeartbeatRequest', 'store_report', 'Responds to a step of unsafe recovery, which this PD never starts.'],
  [
    'pdpb.StoreStats',
    'cpu_usages read_io_rates write_io_rates query_stats snapshot_stats total_memory used_memory dfs',
    statistics,
  ],
  [
    'pdpb.StoreStats',
    'damaged_regions_id is_apply_busy slow_trend is_grpc_paused network_slow_scores is_stopping',
    statistics,
  ],
  ['pdpb.PeerStat', 'query_stats written_keys written_bytes cpu_stats', statistics],
  ['pdpb.ReportBucketsRequest', 'region_epoch', 'Buckets have their own version, and requests are not routed by them.'],
  [
    'pdpb.ScatterRegionRequest',
    'region leader',
    'A fallback for a region that PD does not know. Such a request fails here.',
  ],
  ['pdpb.ScatterRegionRequest', 'skip_store_limit', bestEffort],
  ['pdpb.SplitRegionsRequest', 'retry_limit', bestEffort],

  [
    'meta_storagepb.GetRequest',
    'header key range_end limit revision',
    'Every range is empty, because Put is not served.',
  ],
  ['etcdserverpb.RangeRequest', 'serializable', 'Permits a weaker read than the one that the leader serves.'],
  ['etcdserverpb.CompactionRequest', 'physical', 'A compaction is always complete before the response.'],
  [
    'etcdserverpb.MemberListRequest',
    'linearizable',
    'Sent by default for endpoint discovery, which tolerates a stale list. The etcd 3.4 of PD 6.1 ignores it too.',
  ],
]
