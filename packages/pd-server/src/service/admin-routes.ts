import * as v from 'valibot'
import { InvalidTimestampError } from '../errors.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { idParameter } from './http-parameters.ts'
import { HttpError, type Route } from './http-routes.ts'
import { parseBodyFields } from './json-body.ts'

/** A timestamp does not fit in a JavaScript number, so tools send it as a string. */
const timestampText = v.message(v.pipe(v.string(), v.regex(/^\d{1,19}$/)), 'invalid tso value')

/** Administrative routes (pd v6.1.0, server/api/admin.go). */
export function adminRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    {
      method: 'DELETE',
      path: '/admin/cache/region/:id',
      handle: (request) => {
        pd.dropCachedRegion(idParameter(request))
        return 'The region is removed from server cache.'
      },
    },
    {
      method: 'POST',
      path: '/admin/reset-ts',
      handle: async ({ body }) => {
        const { tso } = parseBodyFields(body, { tso: timestampText })
        try {
          await pd.advanceTimestamps(BigInt(tso))
        } catch (error) {
          // BR (Backup & Restore) treats status 403 as "no reset is needed".
          if (error instanceof InvalidTimestampError) throw new HttpError(403, error.message)
          throw error
        }
        return 'Reset ts successfully.'
      },
    },
  ]
}
