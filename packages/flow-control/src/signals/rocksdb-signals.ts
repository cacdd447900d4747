import { type CompactionBacklog, type FlowControlFactors, GiB } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'

/**
 * What {@link rocksdbSignals} needs of a `RocksDatabase` from `@harperfast/rocksdb-js`, which is a handle of one column
 * family. Any other binding that reads properties synchronously can be wrapped in such an object.
 */
export interface RocksdbColumnFamily {
  readonly name: string
  /** `maxWriteBufferNumber` is RocksDB's `max_write_buffer_number`. Default: 16, as in `@harperfast/rocksdb-js`. */
  readonly store?: { readonly maxWriteBufferNumber?: number | undefined }
  isOpen(): boolean
  /** Returns a property of the column family, such as `rocksdb.num-files-at-level0`. */
  getDBProperty(name: string): string | undefined
}

const defaultMaxMemtableCount = 16

const familyCheck = is.having<RocksdbColumnFamily>({
  name: is.string,
  store: is.optional(is.having({ maxWriteBufferNumber: is.optional(is.integer(1)) })),
  isOpen: is.function,
  getDBProperty: is.function,
})
const familiesCheck = is.arrayOf(familyCheck)
const notEmptyCheck = is.satisfying('at least one column family', (value) => (value as unknown[]).length > 0)

/**
 * Reports the flush and compaction backlog of a RocksDB database. Pass every column family that you write to, because a
 * stall of one stops the writes to all. There is no backlog while any of them is closed.
 *
 * The stall thresholds for L0 files and pending compaction bytes are RocksDB's defaults, which `@harperfast/rocksdb-js`
 * cannot change. For other values, replace `stallThresholds` in a copy of the result.
 *
 * @example
 * ```ts
 * import { RocksDatabase } from '@harperfast/rocksdb-js'
 * import { WriteThrottle } from '@stratakv/flow-control'
 * import { rocksdbSignals } from '@stratakv/flow-control/rocksdb'
 *
 * const db = RocksDatabase.open('./orders')
 * const throttle = new WriteThrottle(rocksdbSignals(db))
 * await throttle.wait(100)
 * await db.put('order/1', { total: 42 })
 * throttle.close()
 * db.close()
 * ```
 */
export function rocksdbSignals(db: RocksdbColumnFamily | readonly RocksdbColumnFamily[]): FlowControlFactors {
  checkArgument('db', db, Array.isArray(db) ? familiesCheck : familyCheck)
  const families = [db].flat()
  checkArgument('db', families, notEmptyCheck)
  const stop = Math.min(...families.map(({ store }) => store?.maxWriteBufferNumber ?? defaultMaxMemtableCount))
  return {
    stallThresholds: {
      // RocksDB slows writes down at one memtable below the limit. With a limit of 3 or less, it has no slowdown stage.
      immutableMemtables: { slow: stop > 3 ? stop - 1 : stop, stop },
      level0Files: { slow: 20, stop: 36 },
      pendingCompactionBytes: { slow: GiB(64), stop: GiB(256) },
      isSlowdownSevere: true,
    },
    rangeDeletionCount: 0,
    backlogs: () => (families.every((family) => family.isOpen()) ? families.map(backlogOf) : []),
  }
}

function backlogOf(family: RocksdbColumnFamily): CompactionBacklog {
  const property = (name: string) => Number(family.getDBProperty(`rocksdb.${name}`) ?? 0)
  return {
    columnFamilies: [family.name],
    immutableMemtables: property('num-immutable-mem-table'),
    level0Files: property('num-files-at-level0'),
    pendingCompactionBytes: property('estimate-pending-compaction-bytes'),
  }
}
