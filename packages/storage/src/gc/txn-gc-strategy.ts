import type { Timestamp } from '@stratakv/core'
import { scanGarbage } from '@stratakv/mvcc'
import { gcKeysCommand } from '../commands/gc-keys.ts'
import type { GcStrategy } from './gc-strategy.ts'

/** Finds and deletes the transactional versions that no reader at or above the safe point can see. */
export function txnGcStrategy(safePoint: Timestamp): GcStrategy {
  return {
    name: 'write',
    find: (source, range) => scanGarbage(source, { ...range, safePoint }),
    remove: (request) => gcKeysCommand({ ...request, safePoint }),
  }
}
