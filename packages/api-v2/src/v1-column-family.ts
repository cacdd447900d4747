import { ApiVersionError, type ColumnFamily } from '@stratakv/core'

/** Resolves the column family of a V1 or V1TTL raw request. @throws KV:Storage:InvalidCF */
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
      throw new ApiVersionError('KV:Storage:InvalidCF', `invalid cf name: ${requested}`)
  }
}
