import {
  type ApiVersion,
  type Clock,
  type ColumnFamily,
  compareBytes,
  emptyBytes,
  type KeyRange,
  type Modify,
  type Region,
} from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import type { WriteCommand } from './command.ts'
import type { CommandCounter } from './command-counter.ts'
import type { CommandScheduler } from './command-scheduler.ts'
import { invalidRequestRangeError } from './errors.ts'
import { executeOptions } from './execution-limits.ts'
import { checkBoundInRegion } from './region-snapshot.ts'
import type { DeleteRangeRequest, UnsafeDestroyRangeRequest } from './request.ts'
import { StorageError } from './storage-error.ts'

/** A request to delete the versioned keys in a range of user keys. An empty `end` is the end of the request's region. */
export interface GuardedDeletion extends KeyRange {
  readonly command: 'delete_range' | 'raw_delete_range' | 'unsafe_destroy_range'
  /** Checks the request against its region, and returns its end as an encoded key. @throws RegionError */
  encodedEnd(): Promise<Uint8Array>
  /** Removes all versions. @param onLateOutcome see `ExecuteOptions` */
  destroy(onLateOutcome?: () => void): Promise<void>
}

/** Carries out a deletion, with `destroy` or in another way. */
export type GuardRangeDeletion = (deletion: GuardedDeletion) => Promise<void>

export interface RangeDeletesDeps {
  readonly apiVersion: ApiVersion
  readonly clock: Clock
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

  /** Runs as a command, so that the region's in-memory pessimistic locks are deleted along with the persisted ones. */
  async deleteRange({ context, startKey, endKey, notifyOnly }: DeleteRangeRequest): Promise<void> {
    const { apiVersion, clock, commandCounter, scheduler } = this.#deps
    commandCounter('delete_range')
    const start = encodeKey(startKey)
    const end = endKey.length === 0 ? emptyBytes : encodeKey(endKey)
    apiVersion.checkRanges(context.apiVersion ?? 0, 'txn', 'delete_range', [{ start, end }])

    const command: WriteCommand<Uint8Array> = {
      name: 'delete_range',
      kv: context.kv,
      latchKeys: [],
      firstKey: startKey,
      writeBytes: dataColumnFamilies.length * (start.length + end.length),
      purpose: 'normal',
      isHighPriority: false,
      process({ region }) {
        const deletions = buildRangeDeletions(region, start, end)
        return { changes: notifyOnly ? [] : deletions, response: end }
      },
    }

    const options = executeOptions(context, clock)
    const execute = async (onLateOutcome?: () => void) =>
      void (await scheduler.execute(command, { ...options, onLateOutcome }))
    const deletesNothing = notifyOnly || (endKey.length > 0 && compareBytes(startKey, endKey) >= 0)
    if (deletesNothing) return execute()

    const process: WriteCommand<Uint8Array>['process'] = ({ region }) => {
      buildRangeDeletions(region, start, end)
      return { changes: [], response: end.length === 0 ? region.endKey : end }
    }
    const encodedEnd = () => scheduler.execute({ ...command, process }, options)
    await this.#guard({ command: 'delete_range', start: startKey, end: endKey, encodedEnd, destroy: execute })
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
      encodedEnd: async () => end,
      destroy,
    })
  }

  #guard(deletion: GuardedDeletion): Promise<void> {
    return this.#deps.guardRangeDeletion?.(deletion) ?? deletion.destroy()
  }
}

/** Values are deleted last, so that neither a crash nor a reader finds a lock or a write record without its value. */
const dataColumnFamilies = ['lock', 'write', 'default'] as const

/** An empty end means the region's end. @throws KeyNotInRegionError, KV:Storage:InvalidReqRange */
function buildRangeDeletions(region: Region, start: Uint8Array, requestedEnd: Uint8Array): readonly Modify[] {
  const end = requestedEnd.length === 0 ? region.endKey : requestedEnd
  checkBoundInRegion(start, region)
  if (end.length !== 0) {
    checkBoundInRegion(end, region)
    const order = compareBytes(start, end)
    if (order > 0) throw invalidRequestRangeError(start, end, region.startKey, region.endKey)
    if (order === 0) return []
  }
  return dataColumnFamilies.map((cf) => ({ type: 'delete-range', cf, start, end }))
}
