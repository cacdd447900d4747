import { type MethodBinding, streaming } from '@stratakv/core'
import { keyspaceMethods } from '@stratakv/proto'
import type { KeyspaceMeta, WatchKeyspacesRequest } from '@stratakv/proto/keyspacepb'
import type { Keyspace } from '../keyspace-record.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { checkClusterId, checkForwarding, responseHeader, toStatusError } from './pd-call.ts'

/**
 * Binds the WatchKeyspaces RPC. It sends all keyspaces in the first message, then each keyspace that is created or
 * changed. At most one state per keyspace is buffered, so a slow client may miss intermediate states, but always gets
 * the latest state.
 */
export function watchKeyspacesBinding(
  pd: EmbeddedPlacementDriver,
  toMessage: (keyspace: Keyspace) => KeyspaceMeta,
): MethodBinding {
  return streaming(keyspaceMethods.watchKeyspaces, (stream) => {
    const pending = new Map<number, Keyspace>()
    let isWriteBufferFull = false
    let unsubscribe: (() => void) | undefined
    const send = () => {
      if (isWriteBufferFull || pending.size === 0) return
      const keyspaces = [...pending.values()].map(toMessage)
      pending.clear()
      isWriteBufferFull = !stream.write({ header: responseHeader(pd), keyspaces })
    }
    const enqueue = (keyspace: Keyspace) => {
      pending.set(keyspace.id, keyspace)
      send()
    }

    const start = ({ header }: WatchKeyspacesRequest) => {
      try {
        checkForwarding(pd, stream)
        checkClusterId(pd, header)
        pd.checkBootstrapped()
      } catch (error) {
        stream.fail(toStatusError(error))
        return
      }
      if (stream.signal.aborted) return

      for (const keyspace of pd.keyspaces.all()) pending.set(keyspace.id, keyspace)
      unsubscribe = pd.keyspaces.subscribe(enqueue)
      send()
    }

    stream.onMessage(start)
    stream.onDrain(() => {
      isWriteBufferFull = false
      send()
    })
    stream.signal.addEventListener('abort', () => {
      unsubscribe?.()
      pending.clear()
    })
  })
}
