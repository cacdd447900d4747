import type { Timestamp } from '@stratakv/core'
import { scanGarbage } from '@stratakv/mvcc'
import { gcKeysCommand } from '../commands/gc-keys.ts'
import type { GarbageKind } from './garbage-kind.ts'

/** Finds and deletes the transactional versions that no reader at or above the safe point can see. */
export function txnGarbage(safePoint: Timestamp): GarbageKind {
  return {
    name: 'write',
    find: (source, range) => scanGarbage(source, { ...range, safePoint }),
    remove: (removal) => gcKeysCommand({ ...removal, safePoint }),
  }
}
