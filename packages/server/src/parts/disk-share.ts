import type { DiskSpace, FileSystem } from '@stratakv/core'
import type { Config } from '../config/keys.ts'

/** This store's share of the disk that holds `path`: see `storage.stores-per-disk` and `raftstore.capacity`. */
export async function diskShare(fileSystem: FileSystem, path: string, config: Config): Promise<DiskSpace> {
  const { capacityBytes, availableBytes } = await fileSystem.diskSpace(path)
  const share = (bytes: number) => Math.floor(bytes / config['storage.stores-per-disk'])
  const limitBytes = config['raftstore.capacity'] || Number.POSITIVE_INFINITY
  return { capacityBytes: Math.min(share(capacityBytes), limitBytes), availableBytes: share(availableBytes) }
}
