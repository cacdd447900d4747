/** The `request_source` of backups and restores. */
export const backupSource = 'stratakv-backup'
/** The `request_source` with which a store deletes the keys of a range one by one. */
export const rangeDeletionSource = 'stratakv-range-deletion'
/** The request sources to which the state and the limits of a keyspace do not apply. Access control denies them to tenants. */
export const operatorSources: readonly string[] = [backupSource, rangeDeletionSource]
/**
 * The header that marks the change feed of a tenant, which ends when its keyspace is disabled. Feeds of the whole cluster
 * must not. Access control sets it for every tenant.
 */
export const tenantFeedHeader = 'stratakv-tenant-feed'
