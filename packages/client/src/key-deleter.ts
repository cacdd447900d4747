import { keyModeOf, keyModeRanges } from '@stratakv/api-v2'
import { compareBytes, concatBytes, type KeyRange } from '@stratakv/core'
import type { TikvClient } from './client.ts'

const batchKeyCount = 512

export interface KeyDeleterDeps {
  readonly hasKeyspaces: boolean
  /** Creates a client for all keyspaces (`*`), or for the keys outside them. The deleter closes it. */
  createClient(keyspace: '*' | undefined): TikvClient
}

/** Empties ranges with ordinary writes, which backups and change feeds see. The old versions remain until GC. */
export class KeyDeleter {
  readonly #deps: KeyDeleterDeps
  readonly #clients = new Map<'*' | undefined, TikvClient>()

  constructor(deps: KeyDeleterDeps) {
    this.#deps = deps
  }

  /**
   * Deletes in batches, so a failure leaves a part of the range.
   * @param range user keys, with their keyspace prefix. An empty end is unbounded.
   * @param kinds `all` includes the raw keys of keyspaces
   * @param afterRead runs in each transaction, after it has read the keys that it will delete. It throws to stop.
   */
  async delete(range: KeyRange, kinds: 'txn' | 'all', afterRead?: () => Promise<void>): Promise<void> {
    if (!this.#deps.hasKeyspaces) return deleteTxnKeys(this.#client(undefined), range, afterRead)
    for (const modeRange of keyModeRanges()) {
      const part = intersection(range, modeRange)
      if (part === undefined) continue
      const mode = keyModeOf(modeRange.start)
      if (mode !== 'raw') await deleteTxnKeys(this.#client(mode === 'txn' ? '*' : undefined), part, afterRead)
      else if (kinds === 'all') await deleteRawKeys(this.#client('*'), part)
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()))
  }

  #client(keyspace: '*' | undefined): TikvClient {
    const client = this.#clients.get(keyspace) ?? this.#deps.createClient(keyspace)
    this.#clients.set(keyspace, client)
    return client
  }
}

function intersection({ start, end }: KeyRange, { start: first, end: limit }: KeyRange): KeyRange | undefined {
  const part = {
    start: compareBytes(start, first) > 0 ? start : first,
    end: end.length > 0 && compareBytes(end, limit) < 0 ? end : limit,
  }
  return compareBytes(part.start, part.end) < 0 ? part : undefined
}

function deleteTxnKeys(
  client: TikvClient,
  range: KeyRange,
  afterRead: (() => Promise<void>) | undefined,
): Promise<void> {
  return inBatches(range, (rest) =>
    client.txn(
      async (txn) => {
        const keys = await keysOf(txn.scan(rest, { limit: batchKeyCount, keyOnly: true }))
        await afterRead?.()
        for (const key of keys) txn.delete(key)
        return keys
      },
      // Other stores may be deleting the same keys.
      { lockAfterConflicts: 2 },
    ),
  )
}

function deleteRawKeys({ raw }: TikvClient, range: KeyRange): Promise<void> {
  return inBatches(range, async (rest) => {
    const keys = await keysOf(raw.scan(rest, { limit: batchKeyCount, keyOnly: true }))
    if (keys.length > 0) await raw.batchDelete(keys)
    return keys
  })
}

/** @param deleteBatch deletes the first keys of a range, and returns them */
async function inBatches(
  { start, end }: KeyRange,
  deleteBatch: (rest: KeyRange) => Promise<readonly Uint8Array[]>,
): Promise<void> {
  for (let from = start; end.length === 0 || compareBytes(from, end) < 0;) {
    const last = (await deleteBatch({ start: from, end }))[batchKeyCount - 1]
    if (last === undefined) return
    from = concatBytes(last, Uint8Array.of(0))
  }
}

async function keysOf(pairs: AsyncIterable<{ readonly key: Uint8Array }>): Promise<Uint8Array[]> {
  const keys: Uint8Array[] = []
  for await (const { key } of pairs) keys.push(key)
  return keys
}
