import { type FileSystem, KiB, MiB } from '@stratakv/core'
import { internalsOf } from '@stratakv/server/internal'
import type { SimulatedCluster } from '../world/simulated-cluster.ts'
import type { StoreMachine } from '../world/simulated-store.ts'
import { logPurgeThresholdBytes, maxRegionLogBytes } from './settings.ts'

/** A follower's log has what its leader's may have, and a backlog of half as much. The rest is for writes in flight. */
const maxLogBytes = 1.5 * maxRegionLogBytes + KiB(64)
/** Raft Engine keeps files for reuse, up to half of its threshold, and has a second queue for rewritten entries. */
const maxLogFileBytes = 2 * logPurgeThresholdBytes
/** Each region can have a snapshot that is being applied, one that waits, and one that is being received. */
const maxSnapshotFilesPerRegion = 3
/** The clients have one request each, but retry those that time out. */
const maxPendingWriteBytes = KiB(256)
const maxPdFileBytes = MiB(2)
/** About five times what a healthy cluster has. Requests that are queued for ever usually have a timer each. */
const maxTimerCount = 1000

/** Describes the first log, directory or queue that has outgrown its bound. */
export async function findExceededBound(cluster: SimulatedCluster): Promise<string | undefined> {
  const usages: Usage[] = [['the number of timers', cluster.clock.pendingTimers().length, maxTimerCount]]
  for (const machine of cluster.machines) usages.push(...(await usagesOf(machine)))
  for (const { host, disk } of cluster.pdMachines)
    usages.push([`the size of the files of ${host}`, await sizeOf(disk.files, ''), maxPdFileBytes])

  const [what, used, limit] = usages.find(([, used, limit]) => used > limit) ?? []
  return what && `${what} is ${used}, above its bound of ${limit}`
}

type Usage = readonly [what: string, used: number, limit: number]

async function usagesOf({ host, running, disk }: StoreMachine): Promise<Usage[]> {
  if (running === undefined) return []
  const { raftStore, storage } = internalsOf(running.node.store)
  const replicas = [...raftStore.replicas.values()]
  const cachedBytes = raftStore.memoryUsage().reduce((sum, { bytes }) => sum + bytes, 0)
  const snapshotFiles = await disk.files.list('/data/snap')
  return [
    ...replicas.map(
      ({ regionId, log }): Usage => [
        `the log of region ${regionId} on ${host}`,
        log.bytesBetween(0, log.lastIndex()),
        maxLogBytes,
      ],
    ),
    [`the size of the Raft log files on ${host}`, await sizeOf(disk.files, '/data/raft-engine'), maxLogFileBytes],
    [`the entry cache of ${host}`, cachedBytes, logPurgeThresholdBytes],
    [
      `the number of snapshot files on ${host}`,
      snapshotFiles.length,
      maxSnapshotFilesPerRegion * (replicas.length + 1),
    ],
    [`the size of the pending writes on ${host}`, storage.pendingWriteBytes(), maxPendingWriteBytes],
  ]
}

async function sizeOf(files: FileSystem, directory: string): Promise<number> {
  let bytes = 0
  for (const { name, kind } of await files.list(directory || '/')) {
    const path = `${directory}/${name}`
    bytes += kind === 'directory' ? await sizeOf(files, path) : ((await files.stat(path))?.sizeBytes ?? 0)
  }
  return bytes
}

/** How long a store needs to apply the entries that it has, of one region or of all. */
export function backlogMs({ running, disk }: StoreMachine, regionId?: number): number {
  const replicas = running === undefined ? [] : [...internalsOf(running.node.store).raftStore.replicas.values()]
  const bytes = replicas
    .filter((replica) => replica.regionId === (regionId ?? replica.regionId))
    .reduce((sum, { log, progress }) => sum + log.bytesBetween(progress.applied.index, log.lastIndex()), 0)
  return (1000 * bytes) / disk.behavior.engineBytesPerSecond
}

/** The size of the puts that the store's current replicas have applied since it started. */
export function addedBytes({ running }: StoreMachine): number {
  const replicas = running === undefined ? [] : [...internalsOf(running.node.store).raftStore.replicas.values()]
  return replicas.reduce((sum, { traffic }) => sum + traffic.bytesAdded, 0)
}

export function hasUnappliedCommits({ running }: StoreMachine): boolean {
  const replicas = running === undefined ? [] : [...internalsOf(running.node.store).raftStore.replicas.values()]
  return replicas.some(({ node, progress }) => node.status.committed > progress.applied.index)
}
