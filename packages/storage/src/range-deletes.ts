import {
  type ApiVersion,
  type Clock,
  type ColumnFamily,
  compareBytes,
  emptyBytes,
  type Modify,
  type Region,
} from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import type { WriteCommand } from './command.ts'
import type { CommandCounter } from './command-counter.ts'
import type { CommandScheduler } from './command-scheduler.ts'
import { invalidRequestRangeError } from './errors.ts'
import { executeOptions } from './execution-limits.ts'
import type { RangeDeletionLog } from './range-deletion-log.ts'
import { checkBoundInRegion } from './region-snapshot.ts'
import type { DeleteRangeRequest, UnsafeDestroyRangeRequest } from './request.ts'
import { StorageError } from './storage-error.ts'

export interface RangeDeletesDeps {
  readonly apiVersion: ApiVersion
  readonly clock: Clock
  readonly scheduler: CommandScheduler
  readonly commandCounter: CommandCounter
  readonly rangeDeletionLog?: Pick<RangeDeletionLog, 'record'> | undefined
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
    const command: WriteCommand<void> = {
      name: 'delete_range',
      kv: context.kv,
      latchKeys: [],
      firstKey: startKey,
      writeBytes: dataColumnFamilies.length * (start.length + end.length),
      purpose: 'normal',
      isHighPriority: false,
      process({ region }) {
        const deletions = buildRangeDeletions(region, start, end)
        return { changes: notifyOnly ? [] : deletions, response: undefined }
      },
    }
    const options = executeOptions(context, clock)
    const execute = async (onLateOutcome?: () => void) =>
      void (await scheduler.execute(command, { ...options, onLateOutcome }))
    const deletesNothing = notifyOnly || (endKey.length > 0 && compareBytes(startKey, endKey) >= 0)
    await (deletesNothing ? execute() : this.#record(startKey, endKey, execute))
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
    await this.#record(startKey, endKey, async () => {
      for (const cf of dataColumnFamilies) await this.#deps.destroyRange(cf, start, end)
    })
  }

  #record(
    start: Uint8Array,
    end: Uint8Array,
    deleteRange: (onLateOutcome?: () => void) => Promise<void>,
  ): Promise<void> {
    return this.#deps.rangeDeletionLog?.record({ start, end }, deleteRange) ?? deleteRange()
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
