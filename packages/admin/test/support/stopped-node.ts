import { cp, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KeyChange } from '@stratakv/core'
import { encodeKey } from '@stratakv/mvcc'
import type { EmbeddedPlacementDriver } from '@stratakv/pd-server'
import { openRocksdbEngine } from '@stratakv/rocksdb-engine'
import { findDatabaseDirectory } from '@stratakv/rocksdb-engine/internal'
import { type ConfigInput, type Parts, StorageNode } from '@stratakv/server'
import { onTestFinished } from 'vitest'
import { bytes } from '../../../server/test/support/test-node.ts'

/** Keeps all entries, as the real log does until the engine has made them durable. */
const untruncatedLog: Required<Parts>['raftLog'] = async ({ createDefault }) => {
  const log = await createDefault()
  const write = log.write.bind(log)
  log.write = (changes, options) =>
    write(
      changes.filter(({ type }) => type !== 'clean' && type !== 'compact'),
      options,
    )
  return log
}

/** The data directory of a node, which runs only inside `run`. It is deleted after the test. */
export class StoppedNode {
  /** The parent directory, for other files of the test. */
  readonly root: string
  readonly dataDir: string
  readonly #config: ConfigInput

  private constructor(root: string, config: ConfigInput) {
    this.root = root
    this.dataDir = join(root, 'data')
    this.#config = config
  }

  static async create(config: ConfigInput = {}): Promise<StoppedNode> {
    const root = await mkdtemp(join(tmpdir(), 'stratakv-recovery-'))
    onTestFinished(() => rm(root, { recursive: true }))
    const stopped = new StoppedNode(root, config)
    await stopped.run(async () => {})
    return stopped
  }

  async run<T>(use: (node: StorageNode) => Promise<T>, parts: Parts = {}): Promise<T> {
    await using node = await StorageNode.open({
      dataDir: this.dataDir,
      config: this.#config,
      parts,
      defaultApiVersion: 1,
    })
    return await use(node)
  }

  /** Like `run`, but the changes end up only in the Raft log, as after a crash. */
  async runUnapplied<T>(use: (node: StorageNode) => Promise<T>): Promise<T> {
    await cp(`${this.dataDir}/kv`, `${this.root}/kv`, { recursive: true })
    const result = await this.run(use, { raftLog: untruncatedLog })
    await rm(`${this.dataDir}/kv`, { recursive: true })
    await rename(`${this.root}/kv`, `${this.dataDir}/kv`)
    return result
  }

  async writeToEngine(changes: readonly KeyChange[]): Promise<void> {
    const engine = await openRocksdbEngine({ path: await findDatabaseDirectory(`${this.dataDir}/kv`) })
    await engine.write(changes, { sync: true }).finally(() => engine.close())
  }
}

export const pdOf = (node: StorageNode) => node.placementDriver as EmbeddedPlacementDriver

/** Splits the last region. */
export function splitAt({ store }: StorageNode, key: string) {
  return store.split(store.regions.find(({ endKey }) => endKey.length === 0)!, [encodeKey(bytes(key))])
}
