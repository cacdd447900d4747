import { splitKeyspaceKey } from '@stratakv/api-v2'
import { ClientError } from '@stratakv/client'
import {
  ClosedError,
  type CustomCommand,
  concatBytes,
  equalBytes,
  InvalidArgumentError,
  KeyNotInRegionError,
  keyInRange,
} from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { encodeKey } from '@stratakv/mvcc'
import * as errorpb from '@stratakv/proto/errorpb'
import { APIVersion, type RawCoprocessorRequest, RawCoprocessorResponse } from '@stratakv/proto/kvrpcpb'
import { requestContext } from '@stratakv/tikv-service'
import type { CustomCommandCall, OptionalCommands } from '../contracts/commands.ts'
import type { InternalStore } from '../contracts/internal-store.ts'
import type { CustomCommandSet } from '../modules/custom-command-set.ts'

type RawCoprocessor = NonNullable<OptionalCommands['rawCoprocessor']>

/** Serves RawCoprocessor with the custom command that a request names. `fallback` gets the requests with other names. */
export function serveCustomCommands(
  store: InternalStore,
  commands: CustomCommandSet,
  fallback: RawCoprocessor | undefined,
): RawCoprocessor {
  return async (request, call) => {
    const found = commands.get(request.coprName)
    if (found === undefined) {
      if (fallback !== undefined) return fallback(request, call)
      return RawCoprocessorResponse.create({
        error: `no module of store ${store.storeId} has the command ${request.coprName}`,
      })
    }

    const { command, handle } = found
    const target = await resolveKey(store, command, request)
    using _running = commands.begin()
    // From here on the command may have written, so no error may look like one after which clients retry.
    try {
      const { peer, identity, signal } = call
      const output = await handle(command.input.decode(request.data), { ...target, peer, identity, signal })
      return RawCoprocessorResponse.create({ data: command.output.encode(output) })
    } catch (error) {
      const message = errorMessage(error) || 'the command has failed'
      const isUndetermined = error instanceof ClosedError || (error instanceof ClientError && error.isUndetermined)
      if (!isUndetermined) return RawCoprocessorResponse.create({ error: message })
      return RawCoprocessorResponse.create({
        regionError: errorpb.Error.create({ message, undeterminedResult: { message } }),
      })
    }
  }
}

/** Checks that this store leads the request's key, and finds its keyspace. @throws RegionError, InvalidArgumentError */
async function resolveKey(
  store: InternalStore,
  { name, kind = 'txn' }: CustomCommand,
  { context, ranges, coprVersionReq }: RawCoprocessorRequest,
): Promise<Pick<CustomCommandCall, 'key' | 'client'>> {
  const [range] = ranges
  // Access control judges the range, so it must not reach beyond the key.
  if (
    range === undefined ||
    ranges.length > 1 ||
    !equalBytes(range.endKey, concatBytes(range.startKey, Uint8Array.of(0)))
  )
    throw new InvalidArgumentError('ranges', 'must be one range from the key to the key with a zero byte appended')
  if (coprVersionReq !== '' && coprVersionReq !== '*')
    throw new InvalidArgumentError('copr_version_req', 'must be empty or *, because a command has no version')

  const key = range.startKey
  const { apiVersion } = store
  apiVersion.checkKeys(context?.apiVersion ?? APIVersion.V1, kind, name, [key])

  const snapshot = await store.kv.snapshot(requestContext(context).kv)
  const { region } = snapshot
  snapshot.release()
  const encoded = kind === 'raw' ? apiVersion.encodeRawKey(key) : encodeKey(key)
  if (!keyInRange(encoded, region.startKey, region.endKey)) throw new KeyNotInRegionError(encoded, region)

  if (!apiVersion.hasKeyspaces) return { key: new Uint8Array(key), client: store.client }
  const parts = splitKeyspaceKey(key)
  if (parts === undefined) throw new InvalidArgumentError('ranges', 'must be in a keyspace')
  const client = await store.keyspaceById({ id: parts.keyspaceId, name: context?.keyspaceName ?? '' })
  return { key: new Uint8Array(parts.userKey), client }
}
