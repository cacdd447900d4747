import { jsonInteger } from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { formatRfc3339 } from './http-json.ts'
import { idParameter } from './http-parameters.ts'
import { HttpError, type Route } from './http-routes.ts'
import { parseBodyFields, parseJsonObjectBody, validate } from './json-body.ts'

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
          if (error instanceof PdRequestError && error.code === 'PD_INVALID_TIMESTAMP')
            throw new HttpError(403, error.message)
          throw error
        }
        return 'Reset ts successfully.'
      },
    },
    { method: 'POST', path: unsafePath, handle: ({ body }) => startRecovery(pd, body, false) },
    // A dry run has a path of its own, because upstream PD would ignore an unknown field and really remove the stores.
    { method: 'POST', path: `${unsafePath}/dry-run`, handle: ({ body }) => startRecovery(pd, body, true) },
    {
      method: 'GET',
      path: `${unsafePath}/show`,
      handle: () =>
        pd.unsafeRecovery.show().map(({ timeMs, ...output }) => ({ ...output, time: formatRfc3339(timeMs) })),
    },
  ]
}

const unsafePath = '/admin/unsafe/remove-failed-stores'
const recoveryBody = v.strictObject(
  {
    stores: v.message(v.array(jsonInteger('Store ids are invalid', 1)), 'Store ids are invalid'),
    timeout: v.optional(jsonInteger('timeout must be a positive number of seconds', 1), 600),
  },
  'the request takes the fields stores and timeout',
)

function startRecovery(pd: EmbeddedPlacementDriver, body: string, isDryRun: boolean): string {
  const { stores, timeout } = validate(recoveryBody, parseJsonObjectBody(body))
  try {
    pd.unsafeRecovery.start(stores, { timeoutMs: timeout * 1000, isDryRun })
  } catch (error) {
    if (error instanceof PdRequestError && error.code === 'PD_UNSAFE_RECOVERY') throw new HttpError(500, error.message)
    throw error
  }
  return 'Request has been accepted.'
}
