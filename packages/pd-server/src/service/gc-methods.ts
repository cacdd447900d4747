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
import type { GcBarrier } from '../gc-safe-points.ts'
import { nullKeyspaceId } from '../keyspaces.ts'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { bindCall, HeaderError } from './pd-call.ts'

/** Safe point RPCs for two generations of clients: the TiKV 6.1 API, and the GC state API of the newest clients. */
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
      async ({ header, serviceId, safePoint, ttl }) => {
        const { lowest, ttlSeconds } = await gc.updateServiceSafePoint(
          new TextDecoder().decode(serviceId),
          safePoint,
          ttl,
          header?.callerComponent,
        )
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
    // Keyspace-level GC is not supported, so the only GC state to list is that of the null keyspace.
    bindCall(pd, pdMethods.getAllKeyspacesGCStates, GetAllKeyspacesGCStatesResponse, 'bootstrapped', (request) => ({
      gcStates: [gcState(pd, request.excludeGcBarriers)],
    })),
    bindCall(pd, pdMethods.advanceTxnSafePoint, AdvanceTxnSafePointResponse, 'bootstrapped', async (request) => {
      requireNullKeyspace(request.keyspaceScope)
      if (request.target > 0n) await gc.setExternal(true)
      const advance = await withHeaderErrors(gc.advanceTxnSafePoint(request.target))
      return { ...advance, blockerDescription: advance.blocker }
    }),
    bindCall(pd, pdMethods.advanceGCSafePoint, AdvanceGCSafePointResponse, 'bootstrapped', (request) => {
      requireNullKeyspace(request.keyspaceScope)
      return withHeaderErrors(gc.advanceGcSafePoint(request.target))
    }),
    bindCall(pd, pdMethods.setGCBarrier, SetGCBarrierResponse, 'bootstrapped', async (request) => {
      checkKeyspace(pd, request.keyspaceScope)
      const barrier = await withHeaderErrors(gc.setBarrier(request.barrierId, request.barrierTs, request.ttlSeconds))
      return { newBarrierInfo: barrierMessage(barrier) }
    }),
    bindCall(pd, pdMethods.deleteGCBarrier, DeleteGCBarrierResponse, 'bootstrapped', async (request) => {
      checkKeyspace(pd, request.keyspaceScope)
      const barrier = await withHeaderErrors(gc.deleteBarrier(request.barrierId))
      return { deletedBarrierInfo: barrier && barrierMessage(barrier) }
    }),
  ]
}

/**
 * The GC state that all keyspaces share. As in PD, its scope is the null keyspace, regardless of the keyspace in the
 * request.
 */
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

/** All keyspaces share one GC state, so a call that does not advance a safe point may name any existing keyspace. */
function checkKeyspace(pd: EmbeddedPlacementDriver, scope: KeyspaceScope | undefined): void {
  const id = keyspaceId(scope)
  if (id !== nullKeyspaceId && pd.keyspaces.byId(id) === undefined) {
    throw new HeaderError(ErrorType.ENTRY_NOT_FOUND, `keyspace ${id} does not exist`)
  }
}

/** Rejects any scope other than the null keyspace, because only cluster-wide GC may advance a safe point. */
function requireNullKeyspace(scope: KeyspaceScope | undefined): void {
  const id = keyspaceId(scope)
  if (id !== nullKeyspaceId) {
    throw new HeaderError(ErrorType.INVALID_VALUE, `keyspace ${id} does not use keyspace-level GC`)
  }
}

function keyspaceId(scope: KeyspaceScope | undefined): number {
  const keyspace = scope?.keyspace
  if (keyspace === undefined) return nullKeyspaceId
  if (keyspace.case === 'keyspaceId') return keyspace.value
  throw new HeaderError(ErrorType.INVALID_VALUE, 'the keyspace must be specified by id')
}

/** Unlike the safe point RPCs of TiKV 6.1, the GC state RPCs return errors in the response header. */
async function withHeaderErrors<T>(result: Promise<T>): Promise<T> {
  try {
    return await result
  } catch (error) {
    if (
      (error instanceof PdRequestError && error.code === 'PD_INVALID_SAFE_POINT') ||
      (error instanceof PdRequestError && error.code === 'PD_INVALID_SERVICE') ||
      (error instanceof PdRequestError && error.code === 'PD_LIMIT')
    ) {
      throw new HeaderError(ErrorType.UNKNOWN, error.message, { cause: error })
    }
    throw error
  }
}
