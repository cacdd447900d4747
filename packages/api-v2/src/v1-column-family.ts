import { type ColumnFamily, InvalidColumnFamilyError } from '@stratakv/core'

/** Resolves the column family of a V1 or V1TTL raw request. @throws InvalidColumnFamilyError */
export function v1ColumnFamily(requested: string): ColumnFamily {
  switch (requested) {
    case '':
    case 'default':
      return 'default'
    case 'lock':
    case 'write':
      return requested
    default:
      // `raft` is rejected too, because clients must not access the Raft state of regions.
      throw new InvalidColumnFamilyError(requested)
  }
}
