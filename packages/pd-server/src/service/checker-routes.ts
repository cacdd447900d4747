import * as v from 'valibot'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { Route } from './http-routes.ts'
import { parseBodyFields, pauseDelay } from './json-body.ts'
import { withRuleHttpErrors } from './rule-errors.ts'

/** Routes that pause and resume checkers, used by data import tools (pd v6.1.0, server/api/checker.go). */
export function checkerRoutes({ coordinator: { checkers } }: EmbeddedPlacementDriver): Route[] {
  const path = '/checker/:name'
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
          const { delay } = parseBodyFields(request.body, {
            delay: v.pipe(pauseDelay, v.minValue(0, 'delay cannot be negative')),
          })
          checkers.pause(request.parameter('name'), delay * 1000)
          return `${delay === 0 ? 'Resume' : 'Pause'} the checker successfully.`
        }),
    },
  ]
}
