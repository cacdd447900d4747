import type { Timestamp } from '@stratakv/core'
import { gcKey, MvccTxn } from '@stratakv/mvcc'
import type { WriteCommand } from '../command.ts'
import type { GcDeleteRequest, GcDeleteResponse } from '../gc/gc-strategy.ts'
import { finalResult, txnCommand } from './txn-command.ts'

export interface GcKeysRequest extends GcDeleteRequest {
  readonly safePoint: Timestamp
}

/**
 * Removes obsolete versions of the given keys, up to `maxWriteBytes`. The keys are latched because a rollback may
 * rewrite an existing record (see `withOverlappedRollback`), which would resurrect the record if GC had just removed
 * it.
 */
export function gcKeysCommand(request: GcKeysRequest): WriteCommand<GcDeleteResponse> {
  const { keys, safePoint, maxWriteBytes, sliceMs } = request
  return txnCommand({
    name: 'gc',
    purpose: 'normal',
    context: { kv: { regionId: request.regionId } },
    keys,
    extraWriteBytes: maxWriteBytes,
    *processWrite(reader, { clock }) {
      const txn = new MvccTxn(0n)
      const deadline = clock.now() + sliceMs
      let completedCount = 0
      let foundCount = 0
      let deletedCount = 0

      for (const key of keys) {
        const outcome = yield* gcKey(reader, txn, key, safePoint, maxWriteBytes)
        foundCount += outcome.foundCount
        deletedCount += outcome.deletedCount
        if (!outcome.isComplete) break
        completedCount++
        if (txn.writeBytes >= maxWriteBytes || clock.now() >= deadline) break
      }

      return finalResult(txn.changes, { completedCount, foundCount, deletedCount })
    },
  })
}
