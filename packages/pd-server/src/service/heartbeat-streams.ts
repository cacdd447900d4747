import { type MethodBinding, RpcStatusError, rpcStatus, type StoreId, streaming } from '@stratakv/core'
import { SchedulingError } from '@stratakv/pd-scheduler'
import { StaleRegionError } from '@stratakv/pd-scheduler/internal'
import { pdMethods } from '@stratakv/proto'
import { operatorToMessage } from '@stratakv/proto/internal'
import {
  ErrorType,
  type RegionHeartbeatRequest,
  RegionHeartbeatResponse,
  type ReportBucketsRequest,
} from '@stratakv/proto/pdpb'
import { PdRequestError } from '../pd-request-error.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { type HeartbeatStream, maxQueuedSteps } from '../schedule/heartbeat-streams.ts'
import { regionHeartbeatFromMessage } from './messages.ts'
import { checkClusterId, checkForwarding, HeaderError, responseHeader, toStatusError } from './pd-call.ts'

/**
 * The RegionHeartbeat stream: receives a store's region heartbeats and sends it operator steps. The stream is bound to
 * the store of the leader peer named in its first heartbeat. If a store has two streams, the newer one receives the
 * steps for as long as it is open. As in PD, an accepted heartbeat gets no response.
 */
export function regionHeartbeatBinding(pd: EmbeddedPlacementDriver): MethodBinding {
  return streaming(pdMethods.regionHeartbeat, (stream) => {
    let ended = false
    let isWriteBufferFull = false
    /** Responses queued until the stream drains. */
    const pendingResponses: RegionHeartbeatResponse[] = []
    let binding: HeartbeatStream | undefined

    const reply = (message: RegionHeartbeatResponse): boolean => {
      // Some clients, such as PD's own heartbeat benchmark, never read responses, so the queue is bounded. Dropped
      // steps are resent if they are still needed.
      if (ended || pendingResponses.length >= maxQueuedSteps) return false
      if (isWriteBufferFull) pendingResponses.push(message)
      else isWriteBufferFull = !stream.write(message)
      return true
    }
    const reject = (request: RegionHeartbeatRequest, error: HeaderError) => {
      reply(
        RegionHeartbeatResponse.create({
          header: responseHeader(pd, error),
          regionId: request.region?.id ?? 0,
          regionEpoch: request.region?.regionEpoch,
          targetPeer: request.leader,
        }),
      )
    }

    /**
     * Binds this stream to a store. Called before the heartbeat is handled, so that the stream receives the steps that
     * the heartbeat triggers.
     */
    const bindStream = (storeId: StoreId) => {
      if (storeId === 0 || pd.storeRecord(storeId) === undefined) return
      if (binding !== undefined && (!binding.isReplaced || pd.coordinator.streams.hasStream(binding.storeId))) return
      binding = pd.coordinator.streams.open(binding?.storeId ?? storeId, (operator) =>
        reply({ ...operatorToMessage(operator), header: responseHeader(pd) }),
      )
    }

    const end = () => {
      ended = true
      pendingResponses.length = 0
      binding?.close()
    }

    const receive = (request: RegionHeartbeatRequest) => {
      if (ended) return
      try {
        checkForwarding(pd, stream)
        checkClusterId(pd, request.header)
        bindStream(request.leader?.storeId ?? 0)
        pd.reportRegion(regionHeartbeatFromMessage(request))
      } catch (error) {
        if (
          error instanceof StaleRegionError ||
          (error instanceof SchedulingError && error.code === 'PD_INVALID_REGION')
        ) {
          reject(request, new HeaderError(ErrorType.UNKNOWN, error.message))
          return
        }
        if (error instanceof PdRequestError && error.code === 'PD_NOT_BOOTSTRAPPED') {
          reject(request, new HeaderError(ErrorType.NOT_BOOTSTRAPPED, error.message))
          end()
          stream.end()
        } else {
          end()
          stream.fail(toStatusError(error))
        }
      }
    }

    stream.onMessage(receive)
    stream.onDrain(() => {
      isWriteBufferFull = false
      while (!isWriteBufferFull && pendingResponses.length > 0)
        isWriteBufferFull = !stream.write(pendingResponses.shift()!)
    })
    stream.onHalfClose(() => {
      const wasEnded = ended
      end()
      if (!wasEnded) stream.end()
    })
    stream.signal.addEventListener('abort', end)
  })
}

/** The ReportBuckets stream. TiKV opens it at startup, even if region buckets are disabled. */
export function reportBucketsBinding(pd: EmbeddedPlacementDriver): MethodBinding {
  return streaming(pdMethods.reportBuckets, (stream) => {
    let ended = false
    const receive = ({ header, buckets }: ReportBucketsRequest) => {
      if (ended) return
      try {
        checkForwarding(pd, stream)
        checkClusterId(pd, header)
        pd.checkBootstrapped()
        if (buckets === undefined) throw new RpcStatusError(rpcStatus.invalidArgument, 'no buckets were reported')
        pd.reportBuckets(buckets.regionId, { version: buckets.version, keys: buckets.keys })
      } catch (error) {
        ended = true
        stream.fail(toStatusError(error))
      }
    }

    stream.onMessage(receive)
    stream.onHalfClose(() => {
      if (ended) return
      ended = true
      stream.write({ header: responseHeader(pd) })
      stream.end()
    })
    stream.signal.addEventListener('abort', () => {
      ended = true
    })
  })
}
