import { anyJsonObject } from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import { keyspaceNotFoundError } from '../keyspace-errors.ts'
import { type Keyspace, type KeyspaceConfig, parseKeyspaceState } from '../keyspace-record.ts'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { integerQueryParameter, nameParameter } from './http-parameters.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { parseJsonObjectBody, validate } from './json-body.ts'
import type { Json } from './json-format.ts'
import { formatKeyspaceError, isKeyspaceRequestError } from './keyspace-errors.ts'

/** Keyspace routes under `/pd/api/v2`, used by `pd-ctl keyspace` (pd v8.5, server/apiv2/handlers/keyspace.go). */
export function keyspaceRoutes({ keyspaces }: EmbeddedPlacementDriver): Route[] {
  const findKeyspace = (request: RouteRequest): Keyspace => {
    const name = nameParameter(request, 'name')
    return requireKeyspace(keyspaces.byName(name), name)
  }
  const route = (
    method: Route['method'],
    path: string,
    handle: (request: RouteRequest) => Json | Promise<Json>,
  ): Route => ({
    method,
    path: `/keyspaces${path}`,
    handle: (request) => withKeyspaceHttpErrors(() => handle(request)),
  })

  return [
    route('POST', '', async ({ body }) => {
      const { name, config } = parseJsonObjectBody(body)
      return keyspaceJson(await keyspaces.create({ name: requireString(name, 'name'), config: parseConfig(config) }))
    }),
    route('POST', '/id', async ({ body }) => {
      const { id, name, config } = parseJsonObjectBody(body)
      if (typeof id !== 'number') throw new HttpError(500, 'keyspace id is empty')
      return keyspaceJson(
        await keyspaces.create({ id, name: requireString(name, 'name'), config: parseConfig(config) }),
      )
    }),
    route('GET', '', ({ query }) => {
      const from = integerQueryParameter(query, 'page_token') ?? 0
      const limit = integerQueryParameter(query, 'limit') ?? 0
      const found = keyspaces.all().filter(({ id }) => id >= from)
      const next = limit > 0 ? found[limit] : undefined
      const page = limit > 0 ? found.slice(0, limit) : found
      return { keyspaces: page.length === 0 ? null : page.map(keyspaceJson), next_page_token: String(next?.id ?? '') }
    }),
    route('GET', '/:name', (request) => keyspaceJson(findKeyspace(request))),
    route('GET', '/id/:id', (request) => {
      const id = Number(request.parameter('id'))
      if (!Number.isInteger(id)) throw new HttpError(500, 'invalid keyspace id')
      return keyspaceJson(requireKeyspace(keyspaces.byId(id), id))
    }),
    route('PATCH', '/:name/config', async (request) => {
      const { config, preconditions } = parseJsonObjectBody(request.body)
      const { id } = findKeyspace(request)
      return keyspaceJson(
        await keyspaces.changeConfig(
          id,
          parseConfigChanges(config, 'config'),
          parseConfigChanges(preconditions, 'preconditions'),
        ),
      )
    }),
    route('PUT', '/:name/state', async (request) => {
      const { state: text } = parseJsonObjectBody(request.body)
      const state = parseKeyspaceState(String(text))
      if (state === undefined) throw new HttpError(400, `unknown target state: ${text}`)
      return keyspaceJson(await keyspaces.setState(findKeyspace(request).id, state))
    }),
  ]
}

/** Converts a keyspace to PD's JSON format. */
function keyspaceJson({ id, name, state, createdAt, stateChangedAt, config }: Keyspace): Json {
  return {
    id,
    name,
    state: state.toUpperCase(),
    created_at: createdAt,
    state_changed_at: stateChangedAt,
    config: Object.keys(config).length === 0 ? undefined : config,
  }
}

function requireKeyspace(keyspace: Keyspace | undefined, nameOrId: string | number): Keyspace {
  if (keyspace === undefined) throw keyspaceNotFoundError(nameOrId)
  return keyspace
}

/** Converts errors to PD's status codes and messages. PD returns 500 for most invalid requests. */
async function withKeyspaceHttpErrors(handle: () => Json | Promise<Json>): Promise<Json> {
  try {
    return await handle()
  } catch (error) {
    if (!isKeyspaceRequestError(error)) throw error
    throw new HttpError(
      error instanceof PdRequestError && error.code === 'PD_KEYSPACE_CONFIG_CONFLICT' ? 409 : 500,
      formatKeyspaceError(error),
    )
  }
}

function requireString(value: unknown, name: string): string {
  return validate(v.string(`${name} must be a string`), value)
}

function parseConfig(value: unknown): KeyspaceConfig {
  const entries = [...parseConfigChanges(value, 'config')].map(
    ([key, text]) => [key, requireString(text, `config ${key}`)] as const,
  )
  return Object.fromEntries(entries)
}

/**
 * Parses config entries. As in a JSON merge patch, `null` stands for an absent entry; it is returned as `undefined`.
 */
function parseConfigChanges(value: unknown, name: string): Map<string, string | undefined> {
  const json = validate(anyJsonObject(`${name} should be a JSON object`), value ?? {})
  return new Map(
    Object.entries(json).map(([key, text]) => [key, text === null ? undefined : requireString(text, `${name} ${key}`)]),
  )
}
