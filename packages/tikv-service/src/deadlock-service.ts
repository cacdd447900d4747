import { type Clock, type MethodBinding, RpcStatusError, rpcStatus, streaming, unary } from '@stratakv/core'
import type { ConfigurableWaiterManager, DeadlockDetector } from '@stratakv/pessimistic-lock'
import { deadlockMethods, tikvMethods } from '@stratakv/proto'
import * as deadlock from '@stratakv/proto/deadlock'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import { deadlockToMessage, edgeToMessage, requestFromMessage } from './deadlock-messages.ts'

/**
 * Serves `deadlock.Deadlock`, which stores and TiDB use for deadlock detection, and `GetLockWaitInfo`, which lists this
 * store's lock waits.
 */
export function deadlockService(
  clock: Clock,
  detector: DeadlockDetector,
  waiterManager: ConfigurableWaiterManager,
): readonly MethodBinding[] {
  return [
    streaming(deadlockMethods.detect, (stream) => {
      const rejectNotLeader = () =>
        stream.fail(
          new RpcStatusError(
            rpcStatus.failedPrecondition,
            'this store is not the deadlock detector leader: it does not lead the first region',
          ),
        )
      stream.onHalfClose(() => stream.end())
      stream.onDrain(() => {})

      let hasEnded = false
      stream.onMessage((message) => {
        if (hasEnded) return
        if (!detector.isLeader) {
          hasEnded = true
          rejectNotLeader()
          return
        }

        const request = requestFromMessage(message)
        if (request === undefined) {
          hasEnded = true
          const detail = `invalid deadlock request (type ${message.tp}): it must have an entry and a known type, and must not set replace_locks_by_keys`
          stream.fail(new RpcStatusError(rpcStatus.invalidArgument, detail))
          return
        }

        const detectedDeadlock = detector.serve(request)
        if (detectedDeadlock !== undefined) stream.write(deadlockToMessage(detectedDeadlock))
      })
    }),
    unary(deadlockMethods.getWaitForEntries, () =>
      deadlock.WaitForEntriesResponse.create({ entries: detector.edges.map(edgeToMessage) }),
    ),
    unary(tikvMethods.getLockWaitInfo, () =>
      kvrpcpb.GetLockWaitInfoResponse.create({
        entries: waiterManager.activeWaits.map(({ edge, startedAt }) => ({
          ...edgeToMessage(edge),
          waitTime: Math.round(clock.now() - startedAt),
        })),
      }),
    ),
  ]
}
