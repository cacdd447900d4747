import type { Http2Session } from 'node:http2'

/**
 * The error message of calls that fail because their server is shutting down. Other stores compare against this text,
 * so it must not change.
 */
export const shutdownMessage = 'the server shuts down'

const goAwaySessions = new WeakSet<Http2Session>()

/** Records whether the server has sent GOAWAY, for {@link closeReason}. */
export function watchShutdown(session: Http2Session): void {
  session.once('goaway', () => goAwaySessions.add(session))
}

/** Returns the error message for the calls of a session that closed without an error. */
export function closeReason(session: Http2Session): string {
  return goAwaySessions.has(session) ? shutdownMessage : 'connection lost'
}
