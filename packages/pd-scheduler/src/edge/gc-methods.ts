import type { MethodBinding } from '@stratakv/core'
import { pdMethods } from '@stratakv/proto'
import {
  AdvanceGCSafePointResponse,
  AdvanceTxnSafePointResponse,
  DeleteGCBarrierResponse,
  ErrorType,
  type GCBarrierInfo,
  GCState,
  GetAllKeyspacesGCStatesResponse,
  GetGCSafePointResponse,
  GetGCStateResponse,
  type KeyspaceScope,
  SetGCBarrierResponse,
  UpdateGCSafePointResponse,
  UpdateServiceGCSafePointResponse,
} from '@stratakv/proto/pdpb'
import { InvalidSafePointError, InvalidServiceError, PdLimitError } from '../errors.ts'
import type { GcBarrier } from '../gc-safe-points.ts'
import { nullKeyspaceId } from '../keyspaces.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { bindCall, HeaderError } from './pd-call.ts'

/** Methods about safe points, for two generations of clients: the calls of TiKV 6.1, and the GC states of the newest clients. */
export function gcBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  const { gc } = pd
  return [
    bindCall(pd, pdMethods.getGCSafePoint, GetGCSafePointResponse, 'bootstrapped', () => ({
      safePoint: gc.gcSafePoint,
    })),
    bindCall(pd, pdMethods.updateGCSafePoint, UpdateGCSafePointResponse, 'bootstrapped', async (request) => ({
      newSafePoint: await gc.updateGcSafePoint(request.safePoint, request.header?.callerComponent),
    })),
    bindCall(
      pd,
      pdMethods.updateServiceGCSafePoint,
      UpdateServiceGCSafePointResponse,
      'bootstrapped',
      async ({ serviceId, safePoint, ttl }) => {
        const { lowest, ttlSeconds } = await gc.updateService(new TextDecoder().decode(serviceId), safePoint, ttl)
        return {
          serviceId: new TextEncoder().encode(lowest.serviceId),
          ttl: ttlSeconds,
          minSafePoint: lowest.safePoint,
        }
      },
    ),
    bindCall(pd, pdMethods.getGCState, GetGCStateResponse, 'bootstrapped', (request) => {
      checkKeyspace(pd, request.keyspaceScope)
      // SetGlobalGCBarrier is not served, so there are no global barriers.
      const globalGcBarriers = request.includeGlobalGcBarriers ? { barriers: [] } : undefined
      return { gcState: gcState(pd, request.excludeGcBarriers), globalGcBarriers }
    }),
    // PD lists only the keyspaces that collect their own garbage, and here none does.
    bindCall(pd, pdMethods.getAllKeyspacesGCStates, GetAllKeyspacesGCStatesResponse, 'bootstrapped', (request) => ({
      gcStates: [gcState(pd, request.excludeGcBarriers)],
    })),
    bindCall(pd, pdMethods.advanceTxnSafePoint, AdvanceTxnSafePointResponse, 'bootstrapped', async (request) => {
      demandNullKeyspace(request.keyspaceScope)
      if (request.target > 0n) await gc.setExternal(true)
      const advance = await inHeader(gc.advanceTxnSafePoint(request.target))
      return { ...advance, blockerDescription: advance.blocker }
    }),
    bindCall(pd, pdMethods.advanceGCSafePoint, AdvanceGCSafePointResponse, 'bootstrapped', (request) => {
      demandNullKeyspace(request.keyspaceScope)
      return inHeader(gc.advanceGcSafePoint(request.target))
    }),
    bindCall(pd, pdMethods.setGCBarrier, SetGCBarrierResponse, 'bootstrapped', async (request) => {
      checkKeyspace(pd, request.keyspaceScope)
      const barrier = await inHeader(gc.setBarrier(request.barrierId, request.barrierTs, request.ttlSeconds))
      return { newBarrierInfo: barrierMessage(barrier) }
    }),
    bindCall(pd, pdMethods.deleteGCBarrier, DeleteGCBarrierResponse, 'bootstrapped', async (request) => {
      checkKeyspace(pd, request.keyspaceScope)
      const barrier = await inHeader(gc.deleteBarrier(request.barrierId))
      return { deletedBarrierInfo: barrier && barrierMessage(barrier) }
    }),
  ]
}

/** The state that all keyspaces share. As in PD, it names no keyspace, whichever was asked for. */
function gcState(pd: EmbeddedPlacementDriver, excludeBarriers: boolean): GCState {
  const state = pd.gc.state()
  return GCState.create({
    keyspaceScope: { keyspace: { case: 'keyspaceId', value: nullKeyspaceId } },
    isKeyspaceLevelGc: false,
    txnSafePoint: state.txnSafePoint,
    gcSafePoint: state.gcSafePoint,
    gcBarriers: excludeBarriers ? [] : state.barriers.map(barrierMessage),
  })
}

function barrierMessage({ id, timestamp, ttlSeconds }: GcBarrier): GCBarrierInfo {
  return { barrierId: id, barrierTs: timestamp, ttlSeconds }
}

/** Garbage collection is the same for all keyspaces. So a call that moves no safe point may name any known keyspace. */
function checkKeyspace(pd: EmbeddedPlacementDriver, scope: KeyspaceScope | undefined): void {
  const id = keyspaceId(scope)
  if (id !== nullKeyspaceId && pd.keyspaces.byId(id) === undefined) {
    throw new HeaderError(ErrorType.ENTRY_NOT_FOUND, `keyspace ${id} does not exist`)
  }
}

/** Only a garbage collector of the whole cluster may move a safe point. */
function demandNullKeyspace(scope: KeyspaceScope | undefined): void {
  const id = keyspaceId(scope)
  if (id !== nullKeyspaceId) {
    throw new HeaderError(ErrorType.INVALID_VALUE, `keyspace ${id} does not collect its own garbage`)
  }
}

function keyspaceId(scope: KeyspaceScope | undefined): number {
  const keyspace = scope?.keyspace
  if (keyspace === undefined) return nullKeyspaceId
  if (keyspace.case === 'keyspaceId') return keyspace.value
  throw new HeaderError(ErrorType.INVALID_VALUE, 'a keyspace is named by its id here')
}

/** Errors of these calls are sent in the reply's header, unlike those of the older calls. */
async function inHeader<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer
  } catch (error) {
    if (
      error instanceof InvalidSafePointError ||
      error instanceof InvalidServiceError ||
      error instanceof PdLimitError
    ) {
      throw new HeaderError(ErrorType.UNKNOWN, error.message, { cause: error })
    }
    throw error
  }
}
