import type { Http2Session } from 'node:http2'
import { setImmediate } from '@stratakv/core/internal'

/**
 * Defers destroying a session until Node has processed all received bytes.
 *
 * Node destroys a session in the middle of a read when it receives GOAWAY. If a malformed frame follows in the same
 * read, nghttp2 fails an assertion and the process aborts (CVE-2026-27135; affects Node 20.20.2). Anyone who can reach
 * the port can trigger this with 60 bytes.
 *
 * @param onDestroyed called right afterwards, with the error if there is one
 */
export function deferSessionDestroy(session: Http2Session, onDestroyed?: (error: Error | undefined) => void): void {
  const destroy = session.destroy.bind(session)
  session.destroy = (error, code) =>
    void setImmediate(() => {
      destroy(error, code)
      onDestroyed?.(error)
    })
}
