import { StrataError } from '@stratakv/core'
import { InvalidSchedulerError } from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { SchedulerStatus } from '../schedule/scheduler-controller.ts'
import type { SchedulerSet } from '../schedule/scheduler-set.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { parseBodyFields, parseJsonBody, parseJsonObjectBody, pauseDelay, validate } from './json-body.ts'
import { type Json, orNull } from './json-format.ts'

/**
 * Routes for `pd-ctl scheduler`: show, add, remove, pause, resume and configure (pd v6.1.0, server/api/scheduler.go).
 * The diagnostic route, from later PD versions, reports what a scheduler is doing and why.
 */
export function schedulerRoutes({ coordinator }: EmbeddedPlacementDriver): Route[] {
  const { schedulers } = coordinator
  return [
    { method: 'GET', path: '/schedulers', handle: ({ query }) => listSchedulerNames(schedulers, query.get('status')) },
    {
      method: 'POST',
      path: '/schedulers',
      async handle({ body }) {
        const request = parseJsonObjectBody(body)
        const name = validate(v.string('missing scheduler name'), request.name)
        await withSchedulerHttpErrors(schedulers.add(name, request))
        return 'The scheduler is created.'
      },
    },
    {
      method: 'DELETE',
      path: '/schedulers/:name',
      async handle(request) {
        const name = request.parameter('name')
        // A name such as `evict-leader-scheduler-4` removes only store 4 from the scheduler, which may be configured
        // with several stores.
        const [, schedulerName, storeId] = /^((?:evict|grant)-leader-scheduler)-(\d+)$/.exec(name) ?? []
        if (schedulerName !== undefined) {
          await withSchedulerHttpErrors(schedulers.removeStore(schedulerName, Number(storeId)))
          return null
        }
        await withSchedulerHttpErrors(schedulers.remove(name))
        return 'The scheduler is removed.'
      },
    },
    {
      method: 'POST',
      path: '/schedulers/:name',
      async handle(request) {
        const { delay } = parseBodyFields(request.body, { delay: pauseDelay })
        // On this route, PD returns 500 for an unknown scheduler.
        await withSchedulerHttpErrors(async () => schedulers.pause(request.parameter('name'), delay * 1000), 500)
        return 'Pause or resume the scheduler successfully.'
      },
    },
    {
      method: 'GET',
      path: '/schedulers/diagnostic/:name',
      handle: (request) => withSchedulerHttpErrors(async () => diagnosticJson(schedulers, request.parameter('name'))),
    },
    {
      method: 'GET',
      path: '/scheduler-config/:name/list',
      handle: (request) => settingsOf(schedulers, request),
    },
    {
      method: 'POST',
      path: '/scheduler-config/:name/config',
      handle: (request) => configure(schedulers, request, parseJsonObjectBody(request.body)),
    },
    {
      method: 'DELETE',
      path: '/scheduler-config/:name/delete/:store',
      async handle(request) {
        const id = Number(request.parameter('store'))
        if (!Number.isSafeInteger(id)) throw new HttpError(400, `"${request.parameter('store')}" is not a valid id`)
        const outcome = await withSchedulerHttpErrors(schedulers.removeStore(request.parameter('name'), id))
        return outcome === 'last' ? 'The last store has been deleted' : null
      },
    },
    {
      method: 'GET',
      path: '/scheduler-config/:name/roles',
      handle: async (request) => ((await settingsOf(schedulers, request)) as { roles?: Json }).roles ?? null,
    },
    {
      method: 'POST',
      path: '/scheduler-config/:name/roles',
      handle: (request) => configure(schedulers, request, { roles: parseJsonBody(request.body) }),
    },
  ]
}

/**
 * Lists scheduler names, optionally filtered by status. An empty filtered list is `null`, because PD serializes a nil
 * slice there.
 */
function listSchedulerNames(schedulers: SchedulerSet, status: string | null): Json {
  if (status === 'disabled') return orNull(schedulers.removedDefaults())
  const all = schedulers.list()
  if (status === 'paused') return orNull(all.filter(({ activity }) => activity === 'paused').map(({ name }) => name))
  return all.map(({ name }) => name)
}

function settingsOf(schedulers: SchedulerSet, request: RouteRequest): Promise<Json> {
  return withSchedulerHttpErrors(async () => schedulers.status(request.parameter('name')).settings as Json)
}

async function configure(schedulers: SchedulerSet, request: RouteRequest, change: Readonly<Record<string, unknown>>) {
  const hasChanged = await withSchedulerHttpErrors(schedulers.configure(request.parameter('name'), change))
  return hasChanged ? 'success' : 'no changed'
}

/**
 * Like `GET /schedulers/diagnostic/NAME` in later PD versions, but supports every scheduler type. A removed default
 * scheduler is `disabled`.
 */
function diagnosticJson(schedulers: SchedulerSet, name: string): Json {
  if (schedulers.removedDefaults().includes(name)) return { name, status: 'disabled', summary: '', timestamp: 0 }
  const { activity, summary, pendingOperatorCount, updatedAtMs }: SchedulerStatus = schedulers.status(name)
  return {
    name,
    status: activity,
    summary,
    timestamp: Math.floor(updatedAtMs / 1000),
    // The estimated number of operators that the scheduler has yet to create.
    waiting_moves: pendingOperatorCount,
  }
}

/** PD's error codes, which prefix its error messages. Tools match on them. */
const pdErrorCodes: Readonly<Record<string, string>> = {
  PD_SCHEDULER_NOT_FOUND: 'ErrSchedulerNotFound',
  PD_SCHEDULER_EXISTS: 'ErrSchedulerExisted',
  PD_SCHEDULER_STORE_NOT_FOUND: 'ErrScheduleConfigNotExist',
}

/** Converts user errors to HTTP errors with PD's status codes and messages. */
async function withSchedulerHttpErrors<T>(
  operation: Promise<T> | (() => Promise<T>),
  notFoundStatus = 404,
): Promise<T> {
  try {
    return await (typeof operation === 'function' ? operation() : operation)
  } catch (error) {
    if (error instanceof InvalidSchedulerError) throw new HttpError(400, error.reason)
    if (error instanceof PdRequestError && error.code === 'PD_UNKNOWN_SCHEDULER_TYPE')
      throw new HttpError(400, error.message)
    if (!(error instanceof StrataError)) throw error
    const name = pdErrorCodes[error.code]
    const text = name === undefined ? error.message : `[PD:scheduler:${name}]${error.message}`
    const isNotFound = error.code === 'PD_SCHEDULER_NOT_FOUND' || error.code === 'PD_SCHEDULER_STORE_NOT_FOUND'
    throw new HttpError(isNotFound ? notFoundStatus : 500, text)
  }
}
