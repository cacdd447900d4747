import type { Storage } from '../src/storage.ts'

/**
 * Lets a test commit at small, readable timestamps such as 11. They are far below PD's, so the store would otherwise reject
 * them as backdated: see `Lock.closedTs`.
 */
export function allowHandPickedTimestamps({ concurrency }: Pick<Storage, 'concurrency'>): void {
  Object.defineProperty(concurrency.timestamps, 'lastIssuedTs', { value: 0n })
}
