import { createHmac } from 'node:crypto'
import { isEqual } from './secret-text.ts'

/** A browser that has signed in must do so again after this time. */
const sessionSeconds = 7 * 24 * 60 * 60

const namePrefix = 'stratakv-session-'

/**
 * The cookie that a browser gets for a token, as the value of `set-cookie`. It is not the token itself, because browsers send cookies to all
 * ports of a host. Every node that knows the token can check it, and nobody has to remember it.
 *
 * @param isEncrypted browsers then keep the cookie from ports without TLS
 */
export function sessionCookie(token: string, unixMs: number, isEncrypted: boolean): string {
  const endsAt = Math.floor(unixMs / 1000) + sessionSeconds
  // Without a path the cookie is only for /dashboard/, also behind a proxy that adds a directory in front of it.
  const limits = `Max-Age=${sessionSeconds}; HttpOnly; SameSite=Strict${isEncrypted ? '; Secure' : ''}`
  return `${nameFor(token)}=${endsAt}.${signature(token, endsAt)}; ${limits}`
}

/** True when the `cookie` header of a request has a cookie for any token. */
export function hasSessionCookie(header: string): boolean {
  return header.includes(namePrefix)
}

/** True when the `cookie` header of a request has a cookie for this token that has not ended. */
export function isSessionOf(token: string, header: string, unixMs: number): boolean {
  const name = nameFor(token)
  const pair = header.split(';').find((each) => each.trim().startsWith(`${name}=`))
  const [, endsAt, signed] = /=(\d{1,12})\.([\w-]+)\s*$/.exec(pair ?? '') ?? []
  if (endsAt === undefined || signed === undefined || Number(endsAt) * 1000 <= unixMs) return false
  return isEqual(signed, signature(token, Number(endsAt)))
}

/** Clusters on one host have different names, because browsers do not tell its ports apart. */
function nameFor(token: string): string {
  return `${namePrefix}${createHmac('sha256', token).update('name').digest('hex').slice(0, 8)}`
}

function signature(token: string, endsAt: number): string {
  return createHmac('sha256', token).update(`until ${endsAt}`).digest('base64url')
}
