import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, type Random, randomBelow, sleep, type Timestamp } from '@stratakv/core'
import { ChildProgram } from '../child-program.ts'
import { pick } from '../pick.ts'
import { poll } from '../poll.ts'
import { commandPath } from '../process-startup.ts'
import { findDifferences } from './checkers.ts'
import { isStackTrace, runCommand } from './command.ts'
import { type Epoch, maxRecoveryMs, readState } from './epoch.ts'
import type { State } from './history.ts'
import type { Operator } from './operator.ts'
import type { Standby } from './standby.ts'

export interface BackupsDeps {
  readonly directory: string
  /** The flags that connect a backup to the cluster. */
  readonly clusterFlags: readonly string[]
  readonly operator: Operator
  readonly standby: Standby
  readonly clock: Clock
  readonly log: (line: string) => void
  readonly epoch: () => Epoch
}

/** A backup command can fail in each of several outages in a row. */
const maxBackupMs = 3 * maxRecoveryMs
const isForked = (output: string) => output.includes('BACKUP_HISTORY_FORKED')

/** Backs up the cluster through the CLI, restores into the standby, and compares each result with the history. */
export class Backups {
  readonly counts = {
    'full-backup': 0,
    'incremental-backup': 0,
    'follower-start': 0,
    restore: 0,
    'restore-in-place': 0,
    'fewer-stores-after-crash': 0,
    'fork-refused': 0,
  }
  readonly #deps: BackupsDeps
  /** A full backup and its incremental backups, oldest first. */
  #chain: string[] = []
  #followed: string
  #follower: { readonly program: ChildProgram; readonly lines: string[]; hasExited: boolean } | undefined
  /** When each path was first used. */
  readonly #createdAt = new Map<string, number>()
  #stepCount = 0

  constructor(deps: BackupsDeps) {
    this.#deps = deps
    this.#followed = this.#newPath('followed')
  }

  /** Extends the backups, and restores one of them. */
  async step(random: Random): Promise<void> {
    const { standby } = this.#deps
    if (randomBelow(random, 4) === 0) await this.stopFollower(pick(random, ['SIGKILL', 'SIGTERM']))
    while (!this.#keepFollowing()) await this.#replaceFollowed()
    await this.#extendChain()
    const path =
      randomBelow(random, 2) === 0 && (await this.#window(this.#followed)) ? this.#followed : this.#chain.at(-1)!
    const { first, last } = (await this.#window(path))!
    const timestamp = first + ((last - first) * BigInt(randomBelow(random, 1001))) / 1000n
    const isInPlace = this.#stepCount % 3 !== 0
    const expected = await this.#restore(path, isInPlace, randomBelow(random, 4) === 0 ? undefined : timestamp)
    if (this.#stepCount++ % 2 !== 0) return
    this.#deps.log('the standby removes a store after a crash')
    await standby.removeStoreAfterCrash()
    await this.#compare(expected, 'removing a store of the standby after a crash')
    this.counts['fewer-stores-after-crash']++
  }

  /** Makes both backups reach the end of the epoch, so that they contain writes that a rollback takes back. */
  async catchUp(timestamp: Timestamp): Promise<void> {
    await this.#extendChain()
    while (!(await this.#followUntil(timestamp))) await this.#replaceFollowed()
  }

  /**
   * Tries to continue the backups after a rollback. Each attempt must be refused, or restore to the new history. Then
   * starts new backups.
   * @param timestamp a timestamp of the new epoch
   */
  async continueAfterRollback(timestamp: Timestamp): Promise<void> {
    const obsolete = [...this.#chain, this.#followed]
    // The full backup may be older than the copy, and can then be continued.
    for (const parent of new Set([this.#chain.at(-1)!, this.#chain[0]!])) {
      const path = this.#newPath('continued')
      obsolete.push(path)
      if (await this.#backUp(path, '--since', parent)) await this.#restore(path, true)
      else this.counts['fork-refused']++
    }
    if (await this.#followUntil(timestamp)) await this.#restore(this.#followed, true)
    else this.counts['fork-refused']++
    await this.stopFollower('SIGKILL')
    for (const path of obsolete) await rm(path, { recursive: true, force: true })
    this.#chain = []
    this.#followed = this.#newPath('followed')
  }

  async stopFollower(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await this.#follower?.program.stop(signal, maxRecoveryMs)
    this.#follower = undefined
  }

  async #extendChain(): Promise<void> {
    const parent = this.#chain.at(-1)
    const kind = parent === undefined ? 'full-backup' : 'incremental-backup'
    const path = this.#newPath(kind)
    if (await this.#backUp(path, ...(parent === undefined ? [] : ['--since', parent]))) {
      this.#chain.push(path)
      this.counts[kind]++
      return
    }
    this.#checkFork(parent ?? path)
    this.#chain = []
    await this.#extendChain()
  }

  async #replaceFollowed(): Promise<void> {
    this.#checkFork(this.#followed)
    await this.stopFollower('SIGKILL')
    this.#followed = this.#newPath('followed')
  }

  /** Within an epoch, only a machine that has run from an old copy justifies the report of a fork. */
  #checkFork(path: string): void {
    const isJustified = this.#createdAt.get(path)! <= this.#deps.operator.oldCopyUntil
    assert(isJustified, `a fork from ${path} was reported, but there was none`)
  }

  /** Repeats the command until it succeeds, as the guide advises. @returns false if the history has forked */
  async #backUp(path: string, ...flags: string[]): Promise<boolean> {
    const { clock, log, clusterFlags } = this.#deps
    for (const deadline = clock.now() + maxBackupMs; ; await sleep(clock, 1000)) {
      const { isOk, output } = await runCommand(
        log,
        'backup',
        path,
        ...flags,
        '--retain',
        '1h',
        '--json',
        ...clusterFlags,
      )
      if (isOk || isForked(output)) return isOk
      assert(clock.now() < deadline, `${path} keeps failing: ${output}`)
    }
  }

  /** Starts the follower unless it is running. @returns false if it has exited because the history has forked */
  #keepFollowing(): boolean {
    const { log, clusterFlags } = this.#deps
    const output = this.#follower?.lines ?? []
    assert(!output.some(isStackTrace), `the follower crashed: ${output.join('\n')}`)
    if (this.#follower?.hasExited === false) return true
    if (output.some(isForked)) return false
    const lines: string[] = []
    const args = ['backup', this.#followed, '--follow', '--flush-interval', '1s', '--json', ...clusterFlags]
    const program = new ChildProgram(process.execPath, [commandPath(), ...args], {
      hasOwnSession: true,
      onLine: (line) => lines.push(line),
    })
    const follower = { program, lines, hasExited: false }
    void program.exited.then(({ code, signal }) => {
      follower.hasExited = true
      log(`the follower exited with ${signal ?? code}: ${lines.at(-1)?.slice(0, 600)}`)
    })
    this.#follower = follower
    this.counts['follower-start']++
    return true
  }

  /** @returns false if the history has forked */
  async #followUntil(timestamp: Timestamp): Promise<boolean> {
    // A checkpoint from before a rollback can be ahead of the new timestamps, so only a new checkpoint counts.
    const before = (await this.#window(this.#followed))?.last ?? 0n
    return poll(this.#deps.clock, maxRecoveryMs, 'the follower did not catch up', async () => {
      if (!this.#keepFollowing()) return false
      await sleep(this.#deps.clock, 1000)
      const last = (await this.#window(this.#followed))?.last ?? 0n
      assert(last >= timestamp && last > before, `its checkpoint is ${last}, not ${timestamp}`)
      return true
    })
  }

  /** The timestamps to which a backup can be restored; `undefined` while it is incomplete. */
  async #window(path: string): Promise<{ readonly first: Timestamp; readonly last: Timestamp } | undefined> {
    const { isOk, output } = await runCommand(this.#deps.log, 'backup', 'status', path, '--json')
    if (!isOk) return undefined
    const { earliestTs, ts } = JSON.parse(output) as { readonly earliestTs: string; readonly ts: string }
    return { first: BigInt(earliestTs), last: BigInt(ts) }
  }

  /** Restores to `timestamp`, or else to the end of a backup, and compares. @returns the expected data */
  async #restore(path: string, isInPlace: boolean, timestamp?: Timestamp): Promise<State> {
    const { standby, log, epoch } = this.#deps
    // A followed backup has no fixed end.
    const to = timestamp ?? (await this.#window(path))!.last
    const flags = [
      ...(timestamp !== undefined || path === this.#followed ? ['--to', `${to}`] : []),
      ...(isInPlace ? ['--replace', '--yes'] : []),
    ]
    if (!isInPlace) await standby.empty()
    for (const args of [
      ['backup', 'verify', path],
      ['restore', path, ...flags, '--pd', standby.pdAddress],
    ]) {
      const { isOk, output } = await runCommand(log, ...args)
      assert(isOk, `stratakv ${args.join(' ')} failed: ${output}`)
    }
    const expected = await epoch().stateAt(to)
    await this.#compare(expected, `restoring ${path} to ${to}`)
    this.counts[isInPlace ? 'restore-in-place' : 'restore']++
    return expected
  }

  async #compare(expected: State, action: string): Promise<void> {
    const { standby, clock, log } = this.#deps
    const restored = await readState({ pd: [standby.pdAddress], clock }).catch((error) =>
      assert.fail(`after ${action}, ${error}`),
    )
    const differences = [...findDifferences(expected, restored)]
    assert(
      differences.length === 0,
      `after ${action}, ${differences.length} keys differ from the history: ${differences[0]}`,
    )
    log(`after ${action}, all ${expected.size} keys match the history`)
  }

  #newPath(kind: string): string {
    const path = join(this.#deps.directory, `${kind}-${this.#createdAt.size + 1}`)
    this.#createdAt.set(path, this.#deps.clock.now())
    return path
  }
}
