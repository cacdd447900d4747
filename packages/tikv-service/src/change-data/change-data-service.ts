import { type MethodBinding, RpcStatusError, streaming } from '@stratakv/core'
import { changeDataMethods } from '@stratakv/proto'
import { type ChangeDataStream, EventFeed, type EventFeedDeps } from './event-feed.ts'
import { parseFeaturesHeader } from './stream-features.ts'

/** The methods of `cdcpb.ChangeData`. */
export function changeDataService(deps: EventFeedDeps): readonly MethodBinding[] {
  const handleEventFeed = (stream: ChangeDataStream) => {
    new EventFeed(deps, stream, false)
  }
  return [
    streaming(changeDataMethods.eventFeed, handleEventFeed),
    streaming(changeDataMethods.eventFeedV2, (stream) => {
      try {
        new EventFeed(deps, stream, parseFeaturesHeader(stream.metadata('features')))
      } catch (error) {
        if (!(error instanceof RpcStatusError)) throw error
        stream.fail(error)
      }
    }),
  ]
}
