import { createHash, timingSafeEqual } from 'node:crypto'

/** Compares a string with a secret in constant time, to prevent timing attacks. */
export function constantTimeEqual(text: string, secret: string): boolean {
  const digest = (input: string) => createHash('sha256').update(input).digest()
  return timingSafeEqual(digest(text), digest(secret))
}
