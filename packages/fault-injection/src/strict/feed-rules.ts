import { keyModeOf } from '@stratakv/api-v2'
import { emptyBytes, type RegionId, type RpcStream } from '@stratakv/core'
import * as cdcpb from '@stratakv/proto/cdcpb'
import { ChangeDataRequest_KvAPI as KvApi } from '@stratakv/proto/cdcpb'
import type { ReportRule } from './rules.ts'

export type Feed = RpcStream<cdcpb.ChangeDataRequest, cdcpb.ChangeDataEvent>

export interface FeedRulesOptions {
  readonly report: ReportRule
  readonly hasKeyspaces: boolean
  /** True for `EventFeedV2`, which only the releases with deregistration have. */
  readonly isMultiplexed: boolean
}

/** Wraps a change feed so that its store behaves as TiKV does. */
export function withFeedRules(feed: Feed, { report, hasKeyspaces, isMultiplexed }: FeedRulesOptions): Feed {
  const registered = new Set<RegionId>()
  const reject = ({ regionId, requestId }: cdcpb.ChangeDataRequest, error: Partial<cdcpb.Error>) => {
    const event = cdcpb.Event.create({
      regionId,
      requestId,
      event: { case: 'error', value: cdcpb.Error.create(error) },
    })
    feed.write(cdcpb.ChangeDataEvent.create({ events: [event] }))
  }
  const admit = (request: cdcpb.ChangeDataRequest, receive: (request: cdcpb.ChangeDataRequest) => void) => {
    const { regionId, kvApi, startKey } = request
    if (kvApi === KvApi.TxnKV) {
      report('feed-api', 'event_feed')
      return reject(request, { compatibility: { requiredVersion: '6.2.0' } })
    }
    if (isMultiplexed) return receive(request)
    if (registered.has(regionId)) {
      report('feed-registration', 'event_feed')
      return reject(request, { duplicateRequest: { regionId } })
    }

    registered.add(regionId)
    // Without the range, our store cannot tell which kind of keys is meant.
    const api = hasKeyspaces && kvApi === KvApi.TiDB && keyModeOf(startKey) === 'txn' ? KvApi.TxnKV : kvApi
    receive({ ...request, request: undefined, kvApi: api, startKey: emptyBytes, endKey: emptyBytes })
  }

  return {
    peer: feed.peer,
    identity: feed.identity,
    signal: feed.signal,
    metadata: (name) => (name === 'stratakv-low-latency' ? 'false' : feed.metadata(name)),
    onMessage: (receive) => feed.onMessage((request) => admit(request, receive)),
    write(message) {
      for (const { regionId, event } of message.events) if (event?.case === 'error') registered.delete(regionId)
      return feed.write(message)
    },
    onHalfClose: (notify) => feed.onHalfClose(notify),
    onDrain: (notify) => feed.onDrain(notify),
    pause: () => feed.pause(),
    resume: () => feed.resume(),
    end: () => feed.end(),
    fail: (error) => feed.fail(error),
  }
}
