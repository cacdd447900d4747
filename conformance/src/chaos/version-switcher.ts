import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { type Clock, type Random, randomBelow } from '@stratakv/core'
import { bundleCommit, previousRelease } from '../older-build.ts'
import { pick } from '../pick.ts'
import { poll } from '../poll.ts'
import type { ChaosNode } from './chaos-node.ts'
import { maxRecoveryMs } from './epoch.ts'

interface PdStores {
  readonly stores: readonly { readonly store: { readonly address: string; readonly git_hash?: string } }[]
}

/** Upgrades the machines from the previous minor version one by one, then rolls them back one by one, and starts over. */
export class VersionSwitcher {
  readonly #nodes: readonly ChaosNode[]
  readonly #olderCommand: string
  readonly #clock: Clock
  #isUpgrading = true

  private constructor(nodes: readonly ChaosNode[], olderCommand: string, clock: Clock) {
    this.#nodes = nodes
    this.#olderCommand = olderCommand
    this.#clock = clock
  }

  /** Builds that version from the git history. Call it before the machines start, which then run it. */
  static async create(nodes: readonly ChaosNode[], directory: string, clock: Clock): Promise<VersionSwitcher> {
    const buildDirectory = join(directory, 'older-version')
    await mkdir(buildDirectory)
    const olderCommand = await bundleCommit(previousRelease().commit, buildDirectory)
    for (const { machine } of nodes) machine.process.command = olderCommand
    return new VersionSwitcher(nodes, olderCommand, clock)
  }

  /** Kills or stops the next machine, and starts it with the other version. Resolves when PD lists that version. */
  async switchNext(random: Random, log: (line: string) => void): Promise<boolean> {
    const isUpgrading = this.#isUpgrading
    const command = isUpgrading ? undefined : this.#olderCommand
    const remaining = this.#nodes.filter(({ machine }) => machine.process.command !== command)
    const node = pick(random, remaining)
    if (remaining.length === 1) this.#isUpgrading = !isUpgrading
    log(`${isUpgrading ? 'upgrade' : 'downgrade'} of ${node.name}, with ${remaining.length - 1} to go`)

    await node.stop(randomBelow(random, 2) === 0 ? 'SIGKILL' : 'SIGTERM')
    node.machine.process.command = command
    await node.start()

    const pd = new PdHttpClient({ endpoints: this.#nodes.map(({ machine }) => machine.pdAddress) })
    return poll(this.#clock, maxRecoveryMs, 'PD does not list the new version', async () => {
      const { stores } = await pd.get<PdStores>('/stores')
      const own = stores.find(({ store }) => store.address === node.machine.storeAddresses[0])!
      // Version 0.2.0 registers no Git hash.
      const build = own.store.git_hash ?? 'stratakv-0.2.0'
      assert.equal(build !== `stratakv-${previousRelease().version}`, isUpgrading)
      return true
    })
  }
}
