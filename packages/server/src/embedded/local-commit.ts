import { keyspacePrefix } from '@stratakv/api-v2'
import type { LocalCommit } from '@stratakv/client/internal'
import {
  AssertionError,
  concatBytes,
  keyInRange,
  type Region,
  RegionError,
  StaleCommandError,
  WriteOutcomeUnknownError,
} from '@stratakv/core'
import { assert, inBackground } from '@stratakv/core/internal'
import { encodeKeys, MvccError } from '@stratakv/mvcc'
import { prewriteCommand } from '@stratakv/storage'
import type { InternalStore } from '../contracts/internal-store.ts'

/** As for a request. After it, the client retries and finally reports that the outcome is undetermined. */
const timeoutMs = 30_000

/** Commits directly in the scheduler of a store that has all regions, and no module that intercepts commands. */
export function localCommit(store: InternalStore): LocalCommit {
  const prefix = store.apiVersion.hasKeyspaces ? keyspacePrefix('txn', 0) : undefined
  let regions: readonly Region[] | undefined
  let hasWarned = false
  const warnOfHang = () => {
    const message = `a write has not reached the disk for ${timeoutMs / 1000} s: check whether the disk hangs`
    if (!hasWarned) process.emitWarning(message, { code: 'KV_DISK_HANG' })
    hasWarned = true
  }

  const findRegion = (keys: readonly Uint8Array[]) => {
    regions ??= store.regions
    if (regions.length === 1) return regions[0]
    const encoded = encodeKeys(keys)
    return regions.find(({ startKey, endKey }) => encoded.every((key) => keyInRange(key, startKey, endKey)))
  }

  return async (plan, { startTs, minCommitTs, lockTtlMs }) => {
    const toStored = (key: Uint8Array) => (prefix === undefined ? key : concatBytes(prefix, key))
    const mutations = plan.mutations.map(({ kind, key, value }) => ({ kind, key: toStored(key), value }))
    const region = findRegion(mutations.map(({ key }) => key))
    if (region === undefined) {
      // The regions may have been merged since.
      regions = undefined
      return 'no-effect'
    }

    const kv = { regionId: region.id, epoch: region.epoch, peer: region.peers[0]! }
    const context = { kv, maxExecutionDurationMs: timeoutMs, requestSource: 'embedded' }
    const [primary, txnSize] = [toStored(plan.primary), mutations.length]
    try {
      const request = { context, mutations, primary, startTs, lockTtlMs, txnSize, minCommitTs, tryOnePhase: true }
      const { locked, onePhaseCommitTs } = await inBackground(() =>
        store.storage.execute(prewriteCommand(request), context),
      )
      hasWarned = false
      assert(locked.length === 0 || onePhaseCommitTs === 0n, 'a local commit that meets a lock must have no effect')
      return locked.length > 0 ? 'no-effect' : onePhaseCommitTs || 'unknown'
    } catch (error) {
      // An ordinary prewrite might succeed, and so hide the bug.
      if (error instanceof AssertionError) throw error
      if (error instanceof MvccError) return 'no-effect'
      if (error instanceof WriteOutcomeUnknownError && error.reason === 'deadline') warnOfHang()
      regions = undefined
      return error instanceof RegionError && !(error instanceof StaleCommandError) ? 'no-effect' : 'unknown'
    }
  }
}
