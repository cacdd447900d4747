import { CallAbortedError } from '../errors.ts'
import type { Change, ChangeBatch } from './change.ts'
import type { ChangeFeed } from './change-feed.ts'

/**
 * Iterates over the batches of a feed, which is opened on the first `next`. Ending the iteration closes the feed
 * immediately, even while `next` is waiting for a change; a plain generator would first wait for that `next` to
 * complete.
 */
export function iterateBatches(
  open: (signal: AbortSignal) => Promise<ChangeFeed>,
  signal: AbortSignal | undefined,
): AsyncIterableIterator<ChangeBatch, void> {
  const abortController = new AbortController()
  let isReturned = false
  const generator = run()

  async function* run(): AsyncGenerator<ChangeBatch, void, undefined> {
    const abort = () => abortController.abort(signal?.reason)
    signal?.addEventListener('abort', abort)
    if (signal?.aborted) abort()
    let feed: ChangeFeed | undefined
    try {
      const opened = await open(abortController.signal)
      feed = opened
      const close = () => opened.close(new CallAbortedError(abortController.signal.reason))
      abortController.signal.addEventListener('abort', close)
      if (abortController.signal.aborted) close()
      for (;;) yield await opened.next()
    } catch (error) {
      if (!isReturned) throw error
    } finally {
      signal?.removeEventListener('abort', abort)
      feed?.close()
    }
  }

  return {
    next: () => generator.next(),
    return() {
      isReturned = true
      abortController.abort()
      return generator.return()
    },
    [Symbol.asyncIterator]() {
      return this
    },
  }
}

/** Flattens batches into individual changes. */
export function iterateChanges(batches: AsyncIterableIterator<ChangeBatch, void>): AsyncIterableIterator<Change, void> {
  const generator = run()

  async function* run(): AsyncGenerator<Change, void, undefined> {
    for await (const { changes } of batches) for (const change of changes) yield change
  }

  return {
    next: () => generator.next(),
    async return() {
      // Closing the batch iterator also settles a pending `next`, if any.
      await batches.return?.()
      return generator.return()
    },
    [Symbol.asyncIterator]() {
      return this
    },
  }
}
