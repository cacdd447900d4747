import {
  type ApiVersion,
  type Clock,
  type ColumnFamily,
  compareBytes,
  emptyBytes,
  KeyModeError,
  KeyNotInRegionError,
  type KeyRange,
  type Kv,
  type KvContext,
  type Modify,
  type Region,
} from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import type { WriteCommand } from './command.ts'
import type { CommandCounter } from './command-counter.ts'
import type { CommandScheduler } from './command-scheduler.ts'
import { invalidRequestRangeError } from './errors.ts'
import { executeOptions } from './execution-limits.ts'
import { checkBoundInRegion, checkKeyInRegion, readSnapshot } from './region-snapshot.ts'
import type { DeleteRangeRequest, RequestContext, UnsafeDestroyRangeRequest } from './request.ts'
import { StorageError } from './storage-error.ts'

/**
 * A request to delete the versioned keys in a range of user keys. `end` is never empty.
 *
 * It may take long, so its client may meanwhile repeat it elsewhere, get a response, and write new keys. To spare those, a
 * request to a region deletes only what it has read while this store has led the region, unchanged since its arrival.
 */
export interface GuardedDeletion extends KeyRange {
  readonly command: 'delete_range' | 'raw_delete_range' | 'unsafe_destroy_range'
  /** Call it between reading keys and deleting them in that transaction. @throws RegionError if the region has changed */
  readonly checkRegion?: () => Promise<void>
  /** Deletes raw keys with ordinary writes to the region, because they have no transactions. @throws RegionError */
  readonly deleteKeys?: () => Promise<void>
  /** Removes all versions. @param onLateOutcome see `ExecuteOptions` */
  destroy(onLateOutcome?: () => void): Promise<void>
}

/** Carries out a deletion, with `destroy` or in another way. */
export type GuardRangeDeletion = (deletion: GuardedDeletion) => Promise<void>

export interface RangeDeletesDeps {
  readonly apiVersion: ApiVersion
  readonly clock: Clock
  readonly kv: Kv
  readonly scheduler: CommandScheduler
  readonly commandCounter: CommandCounter
  readonly guardRangeDeletion?: GuardRangeDeletion | undefined
  destroyRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void>
}

/** Deletes whole ranges, bypassing transactions. Mostly used for dropped tables. */
export class RangeDeletes {
  readonly #deps: RangeDeletesDeps

  constructor(deps: RangeDeletesDeps) {
    this.#deps = deps
  }

  /**
   * Runs as a command, so that the region's in-memory pessimistic locks are deleted along with the persisted ones.
   * @throws KV:Storage:InvalidReqRange unless the start is below the end
   */
  async deleteRange({ context, startKey, endKey, notifyOnly }: DeleteRangeRequest): Promise<void> {
    const { apiVersion, clock, commandCounter, scheduler } = this.#deps
    commandCounter('delete_range')
    const start = encodeKey(startKey)
    // As in TiKV, an empty end is the lowest key, so a request that omits it by mistake deletes nothing.
    const end = encodeKey(endKey)
    checkDeletionMode(apiVersion, context, 'txn', { start, end })

    const changes = notifyOnly ? [] : dataColumnFamilies.map((cf): Modify => ({ type: 'delete-range', cf, start, end }))
    const kv = await pinRegion(this.#deps, context, { start, end })
    const command: WriteCommand<void> = {
      name: 'delete_range',
      kv,
      latchKeys: [],
      firstKey: startKey,
      writeBytes: dataColumnFamilies.length * (start.length + end.length),
      purpose: 'normal',
      isHighPriority: false,
      process: () => ({ changes, response: undefined }),
    }

    const options = executeOptions(context, clock)
    const destroy = (onLateOutcome?: () => void) => scheduler.execute(command, { ...options, onLateOutcome })
    if (notifyOnly) return destroy()
    const checkRegion = async () => readSnapshot(this.#deps, { ...context, kv }, () => {})
    await this.#guard({ command: 'delete_range', start: startKey, end: endKey, checkRegion, destroy })
  }

  async unsafeDestroyRange({ startKey, endKey }: UnsafeDestroyRangeRequest): Promise<void> {
    this.#deps.commandCounter('unsafe_destroy_range')
    if (startKey.length === 0 || endKey.length === 0)
      throw new StorageError(
        'STORAGE_UNBOUNDED_DESTROY_RANGE',
        'unsafe destroy range requires a start key and an end key',
      )
    const start = encodeKey(startKey)
    const end = encodeKey(endKey)
    const order = compareBytes(start, end)
    if (order > 0) throw invalidRequestRangeError(start, end, emptyBytes, emptyBytes)
    if (order === 0) return
    const destroy = async () => {
      for (const cf of dataColumnFamilies) await this.#deps.destroyRange(cf, start, end)
    }
    await this.#guard({
      command: 'unsafe_destroy_range',
      start: startKey,
      end: endKey,
      destroy,
    })
  }

  #guard(deletion: GuardedDeletion): Promise<void> {
    return this.#deps.guardRangeDeletion?.(deletion) ?? deletion.destroy()
  }
}

/** Values are deleted last, so that neither a crash nor a reader finds a lock or a write record without its value. */
const dataColumnFamilies = ['lock', 'write', 'default'] as const

/**
 * Checks the bounds of a deletion. Returns a context that is valid only while this store leads the region without
 * interruption, and its range is unchanged.
 * @param range stored keys
 * @throws RegionError, KV:Storage:InvalidReqRange
 */
export async function pinRegion(
  deps: Pick<RangeDeletesDeps, 'clock' | 'kv'>,
  context: RequestContext,
  range: KeyRange,
): Promise<KvContext> {
  const kv = { ...context.kv, replicaRead: false, staleReadTs: undefined }
  return readSnapshot(deps, { ...context, kv }, ({ region, term }) => {
    checkDeletionBounds(region, range)
    return { ...kv, epoch: region.epoch, term }
  })
}

/**
 * Checks the key mode of a deletion. With API V2, both bounds must begin with the same byte, but a raw range may also
 * end at `s` (TiKV components/api_version/src/api_v2.rs, parse_range_mode).
 * @param range raw keys, or encoded transactional keys
 * @throws ApiVersionError, KeyModeError
 */
export function checkDeletionMode(
  apiVersion: ApiVersion,
  context: RequestContext,
  kind: 'raw' | 'txn',
  range: KeyRange,
): void {
  const command = kind === 'raw' ? 'raw_delete_range' : 'delete_range'
  apiVersion.checkRanges(context.apiVersion ?? 0, kind, command, [range])
  if (apiVersion.hasKeyspaces && range.end[0] !== range.start[0] && range.end.length > 1)
    throw new KeyModeError(command, apiVersion.name, range)
}

/**
 * Checks that a range of stored keys is not empty and lies within the region. An empty `end` is unbounded, so only the
 * last region accepts it (TiKV components/raftstore/src/store/fsm/apply.rs, handle_delete_range).
 * @throws KV:Storage:InvalidReqRange, KeyNotInRegionError
 */
function checkDeletionBounds(region: Region, { start, end }: KeyRange): void {
  if (end.length > 0 && compareBytes(start, end) >= 0)
    throw invalidRequestRangeError(start, end, region.startKey, region.endKey)
  checkKeyInRegion(start, region)
  if (end.length > 0) checkBoundInRegion(end, region)
  else if (region.endKey.length > 0) throw new KeyNotInRegionError(end, region)
}
