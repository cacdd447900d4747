import type { ClusterId, Random, Region, StoreMeta } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { PdRequestError } from './pd-request-error.ts'

/**
 * Creates a cluster id with Unix seconds in the upper 32 bits and random lower bits, so that two clusters created in
 * the same second differ. Never returns 0, which clients treat as a failure.
 */
export function createClusterId(unixMs: number, random: Random): ClusterId {
  const seconds = BigInt(Math.floor(unixMs / 1000)) & 0xffff_ffffn
  return nonZero((seconds << 32n) | BigInt(random.uint32()))
}

/**
 * Creates a member id of 53 random bits, so that it can also serve as a Raft node id. Never returns 0: client-java
 * rejects a leader whose member id is 0.
 */
export function createMemberId(random: Random): bigint {
  return nonZero((BigInt(random.uint32() & 0x1f_ffff) << 32n) | BigInt(random.uint32()))
}

/** Validates the first store and region as PD 6.1 does. @throws PD_INVALID_BOOTSTRAP for the first failed check */
export function checkBootstrap(store: StoreMeta, region: Region): void {
  const check = (condition: boolean, reason: string) => {
    if (!condition) throw new PdRequestError('PD_INVALID_BOOTSTRAP', `cannot bootstrap: ${reason}`)
  }
  check(store.id > 0, 'the store id is zero')
  check(region.startKey.length === 0 && region.endKey.length === 0, 'the first region does not cover all keys')
  check(region.id > 0, 'the region id is zero')
  check(region.peers.length === 1, `the first region has ${region.peers.length} peers, expected 1`)
  const peer = region.peers[0]
  assert(peer !== undefined, 'the region has exactly one peer')
  check(peer.storeId === store.id, `the peer is on store ${peer.storeId}, expected store ${store.id}`)
  check(peer.id > 0, 'the peer id is zero')
}

function nonZero(value: bigint): bigint {
  return value === 0n ? 1n : value
}
