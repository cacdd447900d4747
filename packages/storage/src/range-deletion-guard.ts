import { type ApiVersion, type KeyRange, ServerIsBusyError } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import { type HistoryReaders, isHistoryNeeded } from './history-readers.ts'
import type { GuardedDeletion } from './range-deletes.ts'
import type { RangeDeletionLog } from './range-deletion-log.ts'

export interface RangeDeletionGuardDeps {
  readonly apiVersion: ApiVersion
  readonly log: Pick<RangeDeletionLog, 'record'>
  readonly readers: HistoryReaders
  /**
   * Deletes keys with ordinary writes, in whichever regions they are.
   * @param range user keys
   * @param kinds `all` includes versioned raw keys
   * @param afterRead see `GuardedDeletion.checkRegion`
   */
  deleteKeys(range: KeyRange, kinds: 'txn' | 'all', afterRead?: () => Promise<void>): Promise<void>
}

/**
 * Chooses how a range is deleted. Destroying it is fast, but removes all versions without writing any, so backups and
 * watches can neither see the deletion nor read what came before it. While one of them may need that, the keys are
 * therefore deleted one by one, as a client would do it, and GC removes them later.
 */
export class RangeDeletionGuard {
  readonly #deps: RangeDeletionGuardDeps
  /** By range. A client that has timed out repeats its request, which must not be acknowledged while the first can still delete keys. */
  readonly #running = new Map<string, Promise<void>>()

  constructor(deps: RangeDeletionGuardDeps) {
    this.#deps = deps
  }

  async run(deletion: GuardedDeletion): Promise<void> {
    const id = `${deletion.command} ${toHex(deletion.start)} ${toHex(deletion.end)}`
    const run = () => this.#run(deletion)
    const running = this.#running.get(id)?.then(run, run) ?? run()
    this.#running.set(id, running)
    await running.finally(() => this.#running.get(id) === running && this.#running.delete(id))
  }

  async #run(deletion: GuardedDeletion): Promise<void> {
    if (!(await this.#needsHistory(deletion)) && (await this.#destroy(deletion))) return
    const { command, start, end, checkRegion, deleteKeys } = deletion
    if (deleteKeys !== undefined) return deleteKeys()
    return this.#deps.deleteKeys({ start, end }, command === 'delete_range' ? 'txn' : 'all', checkRegion)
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
    const { hasTransactions, rawVersions } = this.#deps.apiVersion
    if (!hasTransactions && rawVersions === undefined) return false
    return isHistoryNeeded(this.#deps.readers, deletion)
  }
}
