import { RpcStatusError, rpcStatus } from '@stratakv/core'

/** The protocol features that a stream's client supports. (TiKV `components/cdc/src/service.rs`.) */
export interface StreamFeatures {
  /** Resolved timestamps of many regions are batched in one message. Older clients get an event for each region. */
  readonly supportsBatchResolvedTs: boolean
  /** The client sends its cluster id. */
  readonly sendsClusterId: boolean
  /** Resolved timestamps are tagged with their request id. */
  readonly isMultiplexed: boolean
}

const multiplexingFeature = 'stream-multiplexing'

/**
 * Derives the supported features from the client's version.
 *
 * @param ticdcVersion from the stream's first request; a client that sends none is treated as the oldest version
 */
export function streamFeatures(ticdcVersion: string, isMultiplexed: boolean): StreamFeatures {
  return {
    supportsBatchResolvedTs: isAtLeast(ticdcVersion, 4, 0, 8),
    sendsClusterId: isAtLeast(ticdcVersion, 5, 3, 0),
    isMultiplexed,
  }
}

/**
 * Parses the comma-separated `features` header of EventFeedV2.
 * @returns whether the stream is multiplexed
 * @throws RpcStatusError UNIMPLEMENTED for an unknown feature
 */
export function parseFeaturesHeader(header: string | undefined): boolean {
  const names = (header ?? '').split(',').map((name) => name.trim())
  const unknown = names.filter((name) => name !== '' && name !== multiplexingFeature)
  if (unknown.length > 0) throw new RpcStatusError(rpcStatus.unimplemented, unknown.join(','))
  return names.includes(multiplexingFeature)
}

function isAtLeast(version: string, ...minimum: readonly number[]): boolean {
  const [, ...parts] = /^v?(\d+)\.(\d+)\.(\d+)/.exec(version) ?? []
  if (parts.length === 0) return false
  for (const [index, expected] of minimum.entries()) {
    const difference = Number(parts[index]) - expected
    if (difference !== 0) return difference > 0
  }
  return true
}
