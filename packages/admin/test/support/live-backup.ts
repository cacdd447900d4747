import type { Timestamp } from '@stratakv/core'
import { type Config, StorageNode } from '@stratakv/server'
import { expect, onTestFinished } from 'vitest'
import { modulesUnderTest } from '../../../../test/strict/environment.ts'
import { type BackupOptions, backUpCluster, type RestoreOptions, restoreCluster } from '../../src/index.ts'

const decoder = new TextDecoder()

/** An API V2 node whose change feed is fast. */
export function openNode(config: Partial<Config> = {}): Promise<StorageNode> {
  return StorageNode.open({
    ...modulesUnderTest(),
    config: {
      'storage.engine': 'memory',
      'storage.api-version': 2,
      'cdc.min-ts-interval': 10,
      ...config,
    } as Partial<Config>,
  })
}

export async function contentOf(
  node: StorageNode,
  mode: 'raw' | 'txn',
  at?: Timestamp,
): Promise<Record<string, string>> {
  const pairs = mode === 'raw' ? node.raw.scan({}) : (await node.snapshot(at === undefined ? {} : { at })).scan({})
  const content: Record<string, string> = {}
  for await (const { key, value } of pairs) content[decoder.decode(key)] = decoder.decode(value)
  return content
}

/** Restores into a new node, and returns the raw and transactional keys and values of its default keyspace. */
export async function restored(
  directory: string | string[],
  options: RestoreOptions = {},
): Promise<Record<string, string>> {
  await using target = await openNode()
  await restoreCluster(target, directory, options)
  return { ...(await contentOf(target, 'txn')), ...(await contentOf(target, 'raw')) }
}

export async function now(node: StorageNode): Promise<Timestamp> {
  return node.store.placementDriver.timestamps(1)
}

/** Follows a node until `stop`. */
export function follow(node: StorageNode, directory: string, options: BackupOptions = {}) {
  const controller = new AbortController()
  let checkpoint = 0n
  let failure: unknown
  const done = backUpCluster(node, directory, {
    follow: true,
    flushIntervalMs: 10,
    signal: controller.signal,
    ...options,
    onProgress: (progress) => {
      checkpoint = progress.checkpoint ?? checkpoint
    },
  })
  const ended = done.then(
    () => {},
    (error: unknown) => {
      failure = error
    },
  )
  onTestFinished(() => {
    controller.abort()
    return ended
  })
  return {
    done,
    started: () => expect.poll(() => checkpoint > 0n, { interval: 5 }).toBe(true),
    /** Resolves to a timestamp after all earlier writes and before all later ones, once it is backed up. */
    async catchUp(): Promise<Timestamp> {
      const reach = (ts: Timestamp) =>
        expect.poll(() => failure !== undefined || checkpoint >= ts, { interval: 5 }).toBe(true)
      // The first checkpoint follows the full backup.
      await reach(1n)
      const ts = await now(node)
      await reach(ts)
      if (failure !== undefined) throw failure
      return ts
    },
    stop() {
      controller.abort()
      return done
    },
  }
}
