import type { MethodBinding } from '@stratakv/core'
import { keyspaceMethods } from '@stratakv/proto'
import {
  GetAllKeyspacesResponse,
  KeyspaceMeta,
  KeyspaceState as KeyspaceStateNumber,
  LoadKeyspaceResponse,
  type NamespaceRef,
  UpdateKeyspaceStateResponse,
} from '@stratakv/proto/keyspacepb'
import { ErrorType } from '@stratakv/proto/pdpb'
import { keyspaceNotFoundError } from '../keyspace-errors.ts'
import type { Keyspace, KeyspaceState } from '../keyspace-record.ts'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { formatKeyspaceError, isKeyspaceRequestError } from './keyspace-errors.ts'
import { watchKeyspacesBinding } from './keyspace-watch.ts'
import { bindCall, HeaderError } from './pd-call.ts'

/** Keyspace RPCs. An API V2 client loads its keyspace at startup and fails without it. */
export function keyspaceBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  return [
    bindCall(pd, keyspaceMethods.loadKeyspace, LoadKeyspaceResponse, 'bootstrapped', ({ name, namespace }) => {
      rejectNamespace(namespace)
      return withHeaderErrors(async () => ({
        keyspace: keyspaceMessage(requireKeyspace(await pd.keyspaces.open(name), name)),
      }))
    }),
    bindCall(pd, keyspaceMethods.loadKeyspaceByID, LoadKeyspaceResponse, 'bootstrapped', ({ keyspace }) =>
      withHeaderErrors(() => {
        const id = parseKeyspaceId(keyspace)
        return { keyspace: keyspaceMessage(requireKeyspace(pd.keyspaces.byId(id), id)) }
      }),
    ),
    bindCall(pd, keyspaceMethods.getAllKeyspaces, GetAllKeyspacesResponse, 'bootstrapped', (request) => {
      rejectNamespace(request.namespace)
      const from = request.startKeyspace === undefined ? 0 : parseKeyspaceId(request.startKeyspace)
      const found = pd.keyspaces.all().filter(({ id }) => id >= from)
      const limited = request.limit > 0 ? found.slice(0, request.limit) : found
      return { keyspaces: limited.map(keyspaceMessage) }
    }),
    bindCall(pd, keyspaceMethods.updateKeyspaceState, UpdateKeyspaceStateResponse, 'bootstrapped', (request) =>
      withHeaderErrors(async () => {
        const state = stateByNumber.get(request.state)
        if (state === undefined)
          throw new HeaderError(ErrorType.INVALID_VALUE, `unknown target state: ${request.state}`)
        return { keyspace: keyspaceMessage(await pd.keyspaces.setState(parseKeyspaceId(request.keyspace), state)) }
      }),
    ),
    watchKeyspacesBinding(pd, keyspaceMessage),
  ]
}

const stateNumbers = {
  enabled: KeyspaceStateNumber.ENABLED,
  disabled: KeyspaceStateNumber.DISABLED,
  archived: KeyspaceStateNumber.ARCHIVED,
  tombstone: KeyspaceStateNumber.TOMBSTONE,
} as const satisfies Record<KeyspaceState, KeyspaceStateNumber>

const stateByNumber = new Map<KeyspaceStateNumber, KeyspaceState>(
  Object.entries(stateNumbers).map(([state, number]) => [number, state as KeyspaceState]),
)

function keyspaceMessage(keyspace: Keyspace): KeyspaceMeta {
  return KeyspaceMeta.create({
    keyspace: { case: 'id', value: keyspace.id },
    name: keyspace.name,
    state: stateNumbers[keyspace.state],
    createdAt: keyspace.createdAt,
    stateChangedAt: keyspace.stateChangedAt,
    config: new Map(Object.entries(keyspace.config)),
  })
}

/**
 * Returns the keyspace id of a request, or 0 (the protobuf default) if it is unset. API V3's keyspace identity, the
 * alternative to an id, is not supported yet.
 */
function parseKeyspaceId(keyspace: { readonly case: string; readonly value: unknown } | undefined): number {
  if (keyspace === undefined) return 0
  if (typeof keyspace.value === 'number') return keyspace.value
  throw new HeaderError(ErrorType.INVALID_VALUE, 'the keyspace must be specified by id')
}

/**
 * Rejects requests with a namespace, which is an API V3 feature. If the namespace were ignored, a lookup could return
 * another tenant's keyspace of the same name.
 */
function rejectNamespace(reference: NamespaceRef | undefined): void {
  if (reference?.namespace === undefined) return
  throw new HeaderError(
    ErrorType.INVALID_VALUE,
    `namespace ${reference.namespace.value} is not supported: use a keyspace of API V2`,
  )
}

function requireKeyspace(keyspace: Keyspace | undefined, nameOrId: string | number): Keyspace {
  if (keyspace === undefined) throw keyspaceNotFoundError(nameOrId)
  return keyspace
}

/**
 * Runs `handle` and converts keyspace errors caused by the request to {@link HeaderError}, which is sent in the
 * response header.
 */
async function withHeaderErrors<T>(handle: () => T | Promise<T>): Promise<T> {
  try {
    return await handle()
  } catch (error) {
    if (!isKeyspaceRequestError(error)) throw error
    const type =
      error instanceof PdRequestError && error.code === 'PD_KEYSPACE_NOT_FOUND'
        ? ErrorType.ENTRY_NOT_FOUND
        : ErrorType.UNKNOWN
    throw new HeaderError(type, formatKeyspaceError(error), { cause: error })
  }
}
