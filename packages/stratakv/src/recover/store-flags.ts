import type { StoppedStoreOptions } from '@stratakv/admin'
import type { Command } from 'commander'

/** The flags that {@link withStoreFlags} adds. */
export interface StoreFlags {
  readonly dataDir: string
  readonly raftEngineDir?: string
  readonly scratch?: string
}

/** Adds the flags that locate the files of a stopped node. */
export function withStoreFlags(command: Command): Command {
  return command
    .requiredOption('-s, --data-dir <dir>', 'the data directory of a stopped node')
    .option('--raft-engine-dir <dir>', 'the value of raft-engine.dir, if the node in --data-dir has one')
    .option('--scratch <dir>', 'directory for temporary copies of the logs (default: the system temporary directory)')
}

export function storeOptions({ raftEngineDir, scratch }: StoreFlags): StoppedStoreOptions {
  return { raftEngineDirectory: raftEngineDir, tempDirectory: scratch }
}
