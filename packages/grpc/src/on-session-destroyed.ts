import type { Http2Session } from 'node:http2'

/**
 * Calls `listener` as soon as a session is destroyed, with the error if there is one.
 *
 * The `close` event cannot be used for this. Node emits it only after the session's last write has completed, and a TLS
 * write to a connection that the server has dropped may never complete.
 */
export function onSessionDestroyed(session: Http2Session, listener: (error: Error | undefined) => void): void {
  const destroy = session.destroy.bind(session)
  session.destroy = (error, code) => {
    destroy(error, code)
    listener(error)
  }
}
