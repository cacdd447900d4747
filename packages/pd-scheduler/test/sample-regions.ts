import type { Peer, Region, RegionHeartbeat } from '@stratakv/core'

export function key(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

/** A region with one voter on each store; peer ids are `id * 100` and up. */
export function region(
  id: number,
  range: readonly [start: string, end: string],
  fields: { version?: number; confVer?: number; stores?: readonly number[] } = {},
): Region {
  const { version = 1, confVer = 1, stores = [1] } = fields
  return {
    id,
    startKey: key(range[0]),
    endKey: key(range[1]),
    epoch: { version, confVer },
    peers: stores.map((storeId, index): Peer => ({ id: id * 100 + index, storeId, role: 'voter' })),
  }
}

export function report(of: Region, fields: Partial<RegionHeartbeat> = {}): RegionHeartbeat {
  return {
    region: of,
    leader: of.peers[0]!,
    term: 5,
    bytesWritten: 0,
    keysWritten: 0,
    bytesRead: 0,
    keysRead: 0,
    approximateSizeBytes: 0,
    approximateKeyCount: 0,
    ...fields,
  }
}

export const wholeRange = ['', ''] as const
