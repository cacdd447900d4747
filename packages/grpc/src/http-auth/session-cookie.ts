import { createHmac } from 'node:crypto'
import { constantTimeEqual } from './constant-time.ts'

/** Lifetime of a browser session. */
const sessionTtlSeconds = 7 * 24 * 60 * 60

const namePrefix = 'stratakv-session-'

/**
 * Returns the `set-cookie` value for a token. The cookie holds a signature instead of the token, because browsers send
 * cookies to every port of a host. Any node that knows the token can verify it without session state.
 *
 * @param isEncrypted sets the `Secure` attribute
 */
export function sessionCookie(token: string, unixMs: number, isEncrypted: boolean): string {
  const expiresAt = Math.floor(unixMs / 1000) + sessionTtlSeconds
  // Without a Path attribute the cookie is scoped to /dashboard/, even behind a proxy that adds a path prefix.
  const attributes = `Max-Age=${sessionTtlSeconds}; HttpOnly; SameSite=Strict${isEncrypted ? '; Secure' : ''}`
  return `${cookieName(token)}=${expiresAt}.${signature(token, expiresAt)}; ${attributes}`
}

/** True if the `cookie` header contains a session cookie for any token. */
export function hasSessionCookie(header: string): boolean {
  return header.includes(namePrefix)
}

/** True if the `cookie` header contains an unexpired session cookie for this token. */
export function hasValidSession(token: string, header: string, unixMs: number): boolean {
  const name = cookieName(token)
  const pair = header.split(';').find((cookie) => cookie.trim().startsWith(`${name}=`))
  const [, expiresAt, presentedSignature] = /=(\d{1,12})\.([\w-]+)\s*$/.exec(pair ?? '') ?? []
  if (expiresAt === undefined || presentedSignature === undefined || Number(expiresAt) * 1000 <= unixMs) return false
  return constantTimeEqual(presentedSignature, signature(token, Number(expiresAt)))
}

/** Each cluster has its own cookie name, because cookies are shared between the ports of a host. */
function cookieName(token: string): string {
  return `${namePrefix}${createHmac('sha256', token).update('name').digest('hex').slice(0, 8)}`
}

function signature(token: string, expiresAt: number): string {
  return createHmac('sha256', token).update(`until ${expiresAt}`).digest('base64url')
}
