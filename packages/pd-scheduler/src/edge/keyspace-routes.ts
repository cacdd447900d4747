import { KeyspaceConfigConflictError, KeyspaceNotFoundError } from '../keyspace-errors.ts'
import { type Keyspace, type KeyspaceConfig, keyspaceStateNamed } from '../keyspace-record.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { nameParameter, wholeOf } from './http-parameters.ts'
import { HttpError, type Route, type RouteCall } from './http-routes.ts'
import { jsonObjectIn } from './json-body.ts'
import type { Json } from './json-text.ts'
import { isKeyspaceRefusal, pdKeyspaceText } from './keyspace-refusals.ts'

/** Keyspace routes under `/pd/api/v2`, used by `pd-ctl keyspace` (pd v8.5, server/apiv2/handlers/keyspace.go). */
export function keyspaceRoutes({ keyspaces }: EmbeddedPlacementDriver): Route[] {
  const named = (call: RouteCall): Keyspace => {
    const name = nameParameter(call, 'name')
    return demand(keyspaces.byName(name), name)
  }
  const route = (method: Route['method'], path: string, answer: (call: RouteCall) => Json | Promise<Json>): Route => ({
    method,
    path: `/keyspaces${path}`,
    answer: (call) => refusing(() => answer(call)),
  })
  return [
    route('POST', '', async ({ body }) => {
      const { name, config } = jsonObjectIn(body)
      return shown(await keyspaces.create({ name: textOf(name, 'name'), config: configOf(config) }))
    }),
    route('POST', '/id', async ({ body }) => {
      const { id, name, config } = jsonObjectIn(body)
      if (typeof id !== 'number') throw new HttpError(500, 'keyspace id is empty')
      return shown(await keyspaces.create({ id, name: textOf(name, 'name'), config: configOf(config) }))
    }),
    route('GET', '', ({ query }) => {
      const from = wholeOf(query, 'page_token') ?? 0
      const limit = wholeOf(query, 'limit') ?? 0
      const found = keyspaces.all().filter(({ id }) => id >= from)
      const next = limit > 0 ? found[limit] : undefined
      const page = limit > 0 ? found.slice(0, limit) : found
      return { keyspaces: page.length === 0 ? null : page.map(shown), next_page_token: String(next?.id ?? '') }
    }),
    route('GET', '/{name}', (call) => shown(named(call))),
    route('GET', '/id/{id}', (call) => {
      const id = Number(call.parameter('id'))
      if (!Number.isInteger(id)) throw new HttpError(500, 'invalid keyspace id')
      return shown(demand(keyspaces.byId(id), id))
    }),
    route('PATCH', '/{name}/config', async (call) => {
      const { config, preconditions } = jsonObjectIn(call.body)
      const { id } = named(call)
      return shown(
        await keyspaces.changeConfig(id, changesOf(config, 'config'), changesOf(preconditions, 'preconditions')),
      )
    }),
    route('PUT', '/{name}/state', async (call) => {
      const { state: text } = jsonObjectIn(call.body)
      const state = keyspaceStateNamed(String(text))
      if (state === undefined) throw new HttpError(400, `unknown target state: ${text}`)
      return shown(await keyspaces.setState(named(call).id, state))
    }),
  ]
}

/** A keyspace in PD's JSON. */
function shown({ id, name, state, createdAt, stateChangedAt, config }: Keyspace): Json {
  return {
    id,
    name,
    state: state.toUpperCase(),
    created_at: createdAt,
    state_changed_at: stateChangedAt,
    config: Object.keys(config).length === 0 ? undefined : config,
  }
}

function demand(keyspace: Keyspace | undefined, asked: string | number): Keyspace {
  if (keyspace === undefined) throw new KeyspaceNotFoundError(asked)
  return keyspace
}

/** Converts errors to PD's status codes and messages. PD returns 500 for most invalid requests. */
async function refusing(answer: () => Json | Promise<Json>): Promise<Json> {
  try {
    return await answer()
  } catch (error) {
    if (!isKeyspaceRefusal(error)) throw error
    throw new HttpError(error instanceof KeyspaceConfigConflictError ? 409 : 500, pdKeyspaceText(error))
  }
}

function textOf(value: unknown, name: string): string {
  if (typeof value !== 'string') throw new HttpError(400, `${name} must be a string`)
  return value
}

function configOf(value: unknown): KeyspaceConfig {
  const entries = [...changesOf(value, 'config')].map(([key, text]) => [key, textOf(text, `config ${key}`)] as const)
  return Object.fromEntries(entries)
}

/** Parses entries as in a JSON merge patch: `null` means that the entry is absent. */
function changesOf(value: unknown, name: string): Map<string, string | undefined> {
  if (value === undefined || value === null) return new Map()
  if (typeof value !== 'object' || Array.isArray(value)) throw new HttpError(400, `${name} should be a JSON object`)
  return new Map(
    Object.entries(value).map(([key, text]) => [key, text === null ? undefined : textOf(text, `${name} ${key}`)]),
  )
}
