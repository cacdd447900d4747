import type { Timestamp } from '@stratakv/core'
import type { CommitPlan } from './commit-plan.ts'

/**
 * Tries a one-phase commit of an optimistic transaction on a store in this thread, without a request or the region cache.
 * It rejects only if an assertion fails.
 * Unless it resolves to the commit timestamp, the client continues with an ordinary prewrite, which also
 * reports any error: `no-effect` means that nothing was written, and `unknown` that the keys may be locked or committed.
 */
export type LocalCommit = (
  plan: Pick<CommitPlan, 'mutations' | 'primary'>,
  timestamps: { readonly startTs: Timestamp; readonly minCommitTs: Timestamp; readonly lockTtlMs: number },
) => Promise<Timestamp | 'no-effect' | 'unknown'>
