/**
 * What TiKV and PD do where StrataKV is more lenient. The rules were read in v6.5.12 and v8.5.7, and hold in both unless
 * they name a release. docs/guides/tikv-for-development.md has the same table.
 */
export const strictRules = {
  'range-mode': {
    text: 'With API V2, both bounds of a range must begin with the same byte. A raw range may also end at `s`',
    source: 'tikv components/api_version/src/api_v2.rs, parse_range_mode',
  },
  'scan-start': {
    text: 'An empty `start_key` is the lowest key: a reverse scan from it is empty, and a `KvScan` fails outside the first region',
    source:
      'tikv src/server/service/kv.rs, future_scan; src/storage/txn/store.rs, verify_range; src/storage/raw/store.rs',
  },
  'ttl-disabled': {
    text: '`RawGetKeyTTL` crashes a store without TTLs',
    source: 'tikv src/storage/raw/store.rs, raw_get_key_ttl',
  },
  'unbounded-destroy': {
    text: '`UnsafeDestroyRange` with an empty bound crashes the store',
    source: 'tikv src/server/service/kv.rs, unsafe_destroy_range',
  },
  'pessimistic-actions': {
    text: 'A pessimistic prewrite silently drops the mutations that have no entry in `pessimistic_actions`',
    source: 'tikv src/storage/txn/commands/mod.rs, From<PrewriteRequest>',
  },
  'rollback-keys': {
    text: 'In 6.5, `KVPessimisticRollback` without keys removes no lock',
    source: 'tikv src/storage/txn/commands/mod.rs, From<PessimisticRollbackRequest>',
  },
  'cas-delete': {
    text: '`RawCompareAndSwap` ignores `delete`, and writes the value',
    source: 'tikv src/server/service/kv.rs, future_raw_compare_and_swap',
  },
  'future-read': {
    text: 'In 8.5, a read more than 60 s ahead of PD is rejected, except at the timestamp 2^64-1',
    source: 'tikv components/concurrency_manager/src/lib.rs, update_max_ts',
  },
  'feed-api': {
    text: 'A change feed with the `kv_api` TxnKV is rejected',
    source: 'tikv components/cdc/src/service.rs, validate_kv_api',
  },
  'feed-registration': {
    text: 'In 6.5, every change feed request registers a whole region, and a stream may do that only once',
    source: 'tikv components/cdc/src/endpoint.rs, on_register',
  },
  'unknown-call': {
    text: "StrataKV's own RPCs, commands and PD paths do not exist, nor do those that PD has gained after 8.5",
    source: 'pd server/grpc_service.go, server/api/router.go and server/apiv2/handlers/keyspace.go',
  },
} as const

/** Logs that a request has met a rule, and returns the rule's description. */
export type ReportRule = (rule: keyof typeof strictRules, request: string) => string
