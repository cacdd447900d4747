import type { FileSystem, StoreStats, Timer } from '@stratakv/core'
import {
  type DataDirectory,
  isEmptyOrMissing,
  placementDriverDirectory,
  raftEngineDirectory,
} from '../data-directory/data-directory.ts'
import { lazyImports } from '../parts/lazy-imports.ts'
import type { DisposalStack } from './disposal-stack.ts'
import type { NodeRuntime } from './runtime.ts'

const lockCheckIntervalMs = 1000
const lockChecksPerListing = 10

export type DiskFaults = Pick<StoreStats, 'diskErrno' | 'lostDirectory'>

export interface DirectoryWatch {
  /** Resolves if a disk hangs, or the data directory is gone. */
  readonly failed: Promise<Error>
  /** The faults with which the node keeps running, because its open files still work. */
  faults(): DiskFaults
}

/** Starts probing the disks of the data and the Raft log. */
export async function watchDirectory(
  { context }: NodeRuntime,
  directory: DataDirectory,
  stack: DisposalStack,
): Promise<DirectoryWatch> {
  const { watchDisks } = await lazyImports.fileIoInternal()
  const { fileSystem: fs, clock, logger } = context
  const config = context.config.current
  const timeoutMs = config['raftstore.disk-hang-timeout']
  const logPaths = config['raft-engine.enable'] && config['raft-engine.dir'] ? [config['raft-engine.dir']] : []
  const watchdog = stack.use(watchDisks({ fs, clock }, [directory.snapshotPath, ...logPaths], timeoutMs))

  // It is never reset: a new file in the directory does not bring back the deleted ones.
  let lostDirectory: string | undefined
  const checkFiles = async () => {
    const name = await findEmptyDirectory(fs, directory)
    if (name === undefined || lostDirectory !== undefined) return
    lostDirectory = name
    logger.error('files of the running node were deleted: see stratakv doctor --pd', { directory: name })
  }
  const faults = () => ({
    ...(watchdog.errno !== undefined && { diskErrno: watchdog.errno }),
    ...(lostDirectory !== undefined && { lostDirectory }),
  })

  // Only a file system that other processes can change has `verify`.
  const { verify } = directory.lock
  if (verify === undefined) return { failed: watchdog.hung, faults }
  const failed = new Promise<Error>((resolve) => {
    let timer: Timer | undefined
    const poll = (count: number) => {
      timer = clock.after(lockCheckIntervalMs, () => poll(count + 1))
      const isListingDue = timeoutMs > 0 && count % lockChecksPerListing === lockChecksPerListing / 2
      // The watchdog reports a disk that returns errors.
      verify.call(directory.lock).then(() => (isListingDue ? checkFiles().catch(() => {}) : undefined), resolve)
    }
    poll(0)
    stack.defer(() => timer?.cancel())
    void watchdog.hung.then(resolve)
  })
  return { failed, faults }
}

async function findEmptyDirectory(fs: FileSystem, directory: DataDirectory): Promise<string | undefined> {
  // PD's comes last, because its loss must not hide that of the store's data.
  const isPd = (name: string) => Number(name === placementDriverDirectory)
  for (const name of [...directory.requiredDirectories].sort((left, right) => isPd(left) - isPd(right))) {
    const path = name === raftEngineDirectory ? directory.raftEnginePath : `${directory.path}/${name}`
    if (await isEmptyOrMissing(fs, path)) return name
  }
  return undefined
}
