import { emptyBytes, type PlacementDriver, type Rpc } from '@stratakv/core'
import type { DeadlockClient, DeadlockStream, DeadlockStreamListener } from '@stratakv/pessimistic-lock'
import { deadlockMethods } from '@stratakv/proto'
import { deadlockFromMessage, requestToMessage } from './deadlock-messages.ts'

export interface DeadlockClientDeps {
  /** Used to find the deadlock detector leader, which is the store that leads the first region. */
  readonly placementDriver: PlacementDriver
  /** If `undefined`, other stores are unreachable. */
  readonly rpc: Rpc | undefined
}

/** Creates a client that connects to the deadlock detector leader over `deadlock.Deadlock/Detect`, as TiKV does. */
export function createDeadlockClient({ placementDriver, rpc }: DeadlockClientDeps): DeadlockClient {
  return {
    async connect(listener) {
      try {
        const storeId = (await placementDriver.regionByKey(emptyBytes))?.leader?.storeId
        const store = storeId === undefined ? undefined : await placementDriver.store(storeId)
        return store === undefined || rpc === undefined ? undefined : openStream(rpc, store.address, listener)
      } catch {
        // PD is unreachable. Waiting transactions time out, and their clients retry.
        return undefined
      }
    },
  }
}

function openStream(rpc: Rpc, address: string, listener: DeadlockStreamListener): DeadlockStream {
  const call = rpc.stream(address, deadlockMethods.detect)
  let isOpen = true
  call.onDrain(() => {})
  call.onMessage((message) => {
    const deadlock = deadlockFromMessage(message)
    if (isOpen && deadlock !== undefined) listener.onDeadlock(deadlock)
  })
  call.onEnd(() => {
    if (!isOpen) return
    isOpen = false
    listener.onEnd()
  })
  return {
    send(request) {
      if (isOpen) call.write(requestToMessage(request))
      return isOpen
    },
    close() {
      isOpen = false
      call.cancel()
    },
  }
}
