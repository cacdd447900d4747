import type { RawStore } from './raw.ts'

/**
 * The handlers for the raw commands that clients can send. {@link RawStore} implements them; proxies may wrap it and
 * forward requests.
 */
export type RawRequestHandler = Omit<{ readonly [Name in keyof RawStore]: RawStore[Name] }, 'batchGetCommand'>
