import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'

/** Resolves to the next IPC message from a child process. Rejects if the process exits first. */
export async function nextMessage<T>(child: ChildProcess): Promise<T> {
  const settled = new AbortController()
  try {
    const exit = once(child, 'exit', { signal: settled.signal }).then(([code]) => {
      throw new Error(`process ${child.pid} exited with ${code}`)
    })
    const [message] = await Promise.race([once(child, 'message', { signal: settled.signal }), exit])
    return message as T
  } finally {
    settled.abort()
  }
}
