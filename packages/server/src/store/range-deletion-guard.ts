import type { TikvClient } from '@stratakv/client'
import { firstKeyFrom } from '@stratakv/client/internal'
import { PdHttpStatusError } from '@stratakv/client/pd-http'
import { builtInGcServiceId, compareBytes, concatBytes, type KeyRange, ServerIsBusyError } from '@stratakv/core'
import { backupMarksPrefix, rangeDeletionSource, toHex } from '@stratakv/core/internal'
import type { GuardedDeletion, RangeDeletionLog } from '@stratakv/storage'
import type { WatchLookup } from '../contracts/module.ts'
import type { Store } from '../contracts/store.ts'

export interface RangeDeletionGuardDeps {
  readonly log: Pick<RangeDeletionLog, 'record'>
  readonly store: () => Pick<Store, 'apiVersion' | 'createClient' | 'placementDriver' | 'pdHttp' | 'records'>
  /** False if a custom PD has no HTTP API. */
  readonly hasPdHttp: boolean
  readonly isWatched: WatchLookup
}

const batchKeyCount = 512

/** The first bytes of the keys of API V2: TiDB's metadata, raw keys, TiDB's tables and transactional keys. */
const [rawByte, txnByte] = [0x72, 0x78]
const modeBytes = [0x6d, rawByte, 0x74, txnByte]

/**
 * Chooses how a range is deleted. Destroying it is fast, but removes all versions without writing any, so backups and
 * watches can neither see the deletion nor read what came before it. While one of them may need that, the keys are
 * therefore deleted one by one, as a client would do it, and GC removes them later.
 */
export class RangeDeletionGuard {
  readonly #deps: RangeDeletionGuardDeps
  readonly #clients = new Map<'*' | undefined, TikvClient>()
  /** By range. A client that has timed out repeats its request, which should not compete with the first. */
  readonly #running = new Map<string, Promise<void>>()

  constructor(deps: RangeDeletionGuardDeps) {
    this.#deps = deps
  }

  async run(deletion: GuardedDeletion): Promise<void> {
    if (!(await this.#needsHistory(deletion)) && (await this.#destroy(deletion))) return
    const range = { start: deletion.start, end: firstKeyFrom(await deletion.encodedEnd()) }
    const id = `${deletion.command} ${toHex(range.start)} ${toHex(range.end)}`
    const deleteKeys = () => this.#deleteKeys(deletion.command, range)
    const running = (this.#running.get(id) ?? Promise.resolve()).then(deleteKeys, deleteKeys)
    this.#running.set(id, running)
    await running.finally(() => this.#running.get(id) === running && this.#running.delete(id))
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()))
  }

  /**
   * Returns false, and destroys nothing, if a reader of the history has just appeared. A reader registers and then checks
   * the log, and this writes the log and then checks for readers, so at least one of them sees the other.
   */
  async #destroy(deletion: GuardedDeletion): Promise<boolean> {
    const withdrawal = new ServerIsBusyError('the history of the range is needed')
    try {
      await this.#deps.log.record(deletion, async (onLateOutcome) => {
        if (await this.#needsHistory(deletion)) throw withdrawal
        await deletion.destroy(onLateOutcome)
      })
      return true
    } catch (error) {
      if (error === withdrawal) return false
      throw error
    }
  }

  async #needsHistory(deletion: GuardedDeletion): Promise<boolean> {
    // API V1TTL has no versions.
    if (this.#deps.store().apiVersion.name === 'V1ttl') return false
    // Every store gets its own UnsafeDestroyRange, and all must decide alike.
    if (deletion.command !== 'unsafe_destroy_range' && this.#deps.isWatched(deletion)) return true
    try {
      return (await this.#hasBackup()) || (await this.#hasServiceSafePoint())
    } catch (cause) {
      throw new ServerIsBusyError(`failed to find out from PD whether a backup needs the range: ${String(cause)}`)
    }
  }

  /** True if a backup has a checkpoint that GC has not passed, so that it can be continued. */
  async #hasBackup(): Promise<boolean> {
    const { records, placementDriver } = this.#deps.store()
    const marks = (await records!.read(backupMarksPrefix)).flatMap(({ text }) => text.match(/\d{1,20}/g) ?? [])
    if (marks.length === 0) return false
    const safePoint = await placementDriver.gcSafePoint()
    return marks.some((mark) => BigInt(mark) >= safePoint)
  }

  async #hasServiceSafePoint(): Promise<boolean> {
    if (!this.#deps.hasPdHttp) return false
    try {
      const { service_gc_safe_points: services } = await this.#deps
        .store()
        .pdHttp.get<{ service_gc_safe_points: readonly { service_id: string }[] | null }>('/gc/safepoint')
      return (services ?? []).some(({ service_id: id }) => id !== 'gc_worker' && id !== builtInGcServiceId)
    } catch (error) {
      if (error instanceof PdHttpStatusError && error.status === 404) return false
      throw error
    }
  }

  async #deleteKeys(command: GuardedDeletion['command'], range: KeyRange): Promise<void> {
    if (this.#deps.store().apiVersion.name !== 'V2') return deleteTxnKeys(this.#client(undefined), range)
    for (const byte of modeBytes) {
      const part = withFirstByte(range, byte)
      if (part === undefined) continue
      if (byte !== rawByte) await deleteTxnKeys(this.#client(byte === txnByte ? '*' : undefined), part)
      else if (command !== 'delete_range') await deleteRawKeys(this.#client('*'), part)
    }
  }

  #client(keyspace: '*' | undefined): TikvClient {
    const client =
      this.#clients.get(keyspace) ?? this.#deps.store().createClient({ keyspace, requestSource: rangeDeletionSource })
    this.#clients.set(keyspace, client)
    return client
  }
}

function withFirstByte({ start, end }: KeyRange, byte: number): KeyRange | undefined {
  const [first, limit] = [Uint8Array.of(byte), Uint8Array.of(byte + 1)]
  const part = {
    start: compareBytes(start, first) > 0 ? start : first,
    end: end.length > 0 && compareBytes(end, limit) < 0 ? end : limit,
  }
  return compareBytes(part.start, part.end) < 0 ? part : undefined
}

function deleteTxnKeys(client: TikvClient, range: KeyRange): Promise<void> {
  return inBatches(range, (rest) =>
    client.txn(
      async (txn) => {
        const keys = await keysOf(txn.scan(rest, { limit: batchKeyCount, keyOnly: true }))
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
  for (let from = start; end.length === 0 || compareBytes(from, end) < 0; ) {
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
