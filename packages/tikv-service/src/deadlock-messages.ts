import type { WaitForEdge } from '@stratakv/core'
import type { Deadlock, DeadlockRequest } from '@stratakv/pessimistic-lock'
import * as deadlock from '@stratakv/proto/deadlock'

const typeOf = {
  detect: deadlock.DeadlockRequestType.Detect,
  'clean-up-wait-for': deadlock.DeadlockRequestType.CleanUpWaitFor,
  'clean-up': deadlock.DeadlockRequestType.CleanUp,
} as const

export function edgeToMessage({ startTs, waitsForTs, key, keyHash, tag }: WaitForEdge): deadlock.WaitForEntry {
  return deadlock.WaitForEntry.create({ txn: startTs, waitForTxn: waitsForTs, key, keyHash, resourceGroupTag: tag })
}

function edgeFromMessage(entry: deadlock.WaitForEntry): WaitForEdge {
  const { txn, waitForTxn, key, keyHash, resourceGroupTag } = entry
  return { startTs: txn, waitsForTs: waitForTxn, key, keyHash, tag: resourceGroupTag }
}

export function requestToMessage(request: DeadlockRequest): deadlock.DeadlockRequest {
  const entry =
    request.type === 'clean-up' ? deadlock.WaitForEntry.create({ txn: request.startTs }) : edgeToMessage(request.edge)
  return deadlock.DeadlockRequest.create({ tp: typeOf[request.type], entry })
}

/** `undefined` for a request that is malformed or not supported. */
export function requestFromMessage({
  tp,
  entry,
  replaceLocksByKeys,
}: deadlock.DeadlockRequest): DeadlockRequest | undefined {
  if (entry === undefined || replaceLocksByKeys !== undefined) return undefined
  if (tp === deadlock.DeadlockRequestType.CleanUp) return { type: 'clean-up', startTs: entry.txn }
  const edge = edgeFromMessage(entry)
  if (tp === deadlock.DeadlockRequestType.Detect) return { type: 'detect', edge }
  return tp === deadlock.DeadlockRequestType.CleanUpWaitFor ? { type: 'clean-up-wait-for', edge } : undefined
}

/** As in TiKV, the edge that closes the cycle is sent separately from the wait chain. */
export function deadlockToMessage({ deadlockKeyHash, chain }: Deadlock): deadlock.DeadlockResponse {
  return deadlock.DeadlockResponse.create({
    entry: edgeToMessage(chain.at(-1)!),
    deadlockKeyHash,
    waitChain: chain.slice(0, -1).map(edgeToMessage),
  })
}

/** Returns `undefined` if the message lacks the edge that closes the cycle. */
export function deadlockFromMessage(message: deadlock.DeadlockResponse): Deadlock | undefined {
  const { entry, deadlockKeyHash, waitChain } = message
  if (entry === undefined) return undefined
  return { deadlockKeyHash, chain: [...waitChain, entry].map(edgeFromMessage) }
}
