import { columnFamilies, type DiskSpace, emptyBytes, type KvEngine } from '@stratakv/core'
import { DiskSpaceGuard } from '@stratakv/raftstore'
import { checkDiskSize, memtableBytesOf, rocksdbWorkingBytes } from '../config/disk-budgets.ts'
import type { Config } from '../config/keys.ts'
import type { DataDirectory } from '../data-directory/data-directory.ts'
import { diskShare } from '../parts/disk-share.ts'
import { checkedDiskSpace, createPart } from '../parts/parts.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'
import type { Engines } from './engines.ts'

/**
 * Returns the sizes of a store's disks, the functions that measure their free space, and the guard of the reserve.
 * @throws ConfigValueError if a disk is too small
 */
export async function openDisks(
  { parts, context, budgets }: NodeRuntime,
  { directory, engine, engineImplementation, raftLog }: Engines & { readonly directory: DataDirectory | undefined },
) {
  const config = context.config.current
  const measure = (path: string) => diskShare(context.fileSystem, path, config)
  const measureData = directory
    ? () => measure(directory.path)
    : () => memoryEngineDiskSpace(engine, budgets.maxMemoryEngineBytes)
  const logPath = directory && config['raft-engine.enable'] ? config['raft-engine.dir'] : ''

  const dataDiskBytes = (await measureData()).capacityBytes
  const logDiskBytes = logPath === '' ? dataDiskBytes : (await measure(logPath)).capacityBytes
  const isRocksdb = engineImplementation.name === 'rocksdb'
  const memtableBytes = isRocksdb ? memtableBytesOf(config, budgets, dataDiskBytes) : 0
  const checkSizes = (config: Config) => {
    if (directory)
      checkDiskSize(config, {
        path: directory.path,
        capacityBytes: dataDiskBytes,
        memtableBytes,
        hasLog: logPath === '',
      })
    if (logPath !== '')
      checkDiskSize(config, { path: logPath, capacityBytes: logDiskBytes, memtableBytes: 0, hasLog: true })
  }
  checkSizes(config)
  // An online change is saved, and must not make the next start fail.
  context.config.addCheck(checkSizes)

  const diskSpace = await createPart(parts, 'diskSpace', context, () => measureData)
  return {
    dataDiskBytes,
    logDiskBytes,
    diskSpace: parts.diskSpace ? checkedDiskSpace(diskSpace) : diskSpace,
    logAvailableBytes: logPath === '' ? undefined : async () => (await measure(logPath)).availableBytes,
    logUsedBytes: () => raftLog.usedBytes(),
    engineWorkingBytes: isRocksdb ? (fileBytes: number) => rocksdbWorkingBytes(memtableBytes, fileBytes) : undefined,
    diskSpaceGuard: new DiskSpaceGuard({
      reserveBytes: () => context.config.current['storage.reserve-space'],
      // The memory engine stores each key and value only once, so it has no write amplification.
      ...(directory === undefined && { writeAmplification: 1 }),
    }),
  }
}

/** Reports a memory engine's usage as disk space: `capacityBytes` minus the size of its keys and values is available. */
async function memoryEngineDiskSpace(engine: KvEngine, capacityBytes: number): Promise<DiskSpace> {
  const sizes = await Promise.all(columnFamilies.map((cf) => engine.approximateSizeBytes(cf, emptyBytes, emptyBytes)))
  const usedBytes = sizes.reduce((sum, size) => sum + size, 0)
  return { capacityBytes, availableBytes: Math.max(0, capacityBytes - usedBytes) }
}
