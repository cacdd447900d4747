import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { HttpError, type Route } from './http-routes.ts'
import { parseJsonObjectBody } from './json-body.ts'
import { withRuleHttpErrors } from './rule-errors.ts'

/** Routes that pause and resume checkers, used by data import tools (pd v6.1.0, server/api/checker.go). */
export function checkerRoutes({ coordinator: { checkers } }: EmbeddedPlacementDriver): Route[] {
  const path = '/checker/{name}'
  return [
    {
      method: 'GET',
      path,
      handle: (request) => withRuleHttpErrors(() => ({ paused: checkers.isPaused(request.parameter('name')) })),
    },
    {
      method: 'POST',
      path,
      handle: (request) =>
        withRuleHttpErrors(() => {
          const { delay } = parseJsonObjectBody(request.body)
          if (typeof delay !== 'number' || !Number.isSafeInteger(delay)) throw new HttpError(400, 'missing pause time')
          if (delay < 0) throw new HttpError(400, 'delay cannot be negative')
          checkers.pause(request.parameter('name'), delay * 1000)
          return `${delay === 0 ? 'Resume' : 'Pause'} the checker successfully.`
        }),
    },
  ]
}
