/**
 * Options of `txn` that keep a transaction from starving on a busy key. One conflict is often chance, and locks cost more than
 * another attempt. A process that is killed blocks the keys for the TTL of its locks.
 */
export const fairRetries = { lockAfterConflicts: 2, lockTtlMs: 3000 } as const
