import { GiB, KiB } from '@stratakv/core'
import { Command } from 'commander'
import { defaultRestoreOptions, restoreBackup } from './backup/restore-backup.ts'
import { backupTools, outcomeText } from './backup-command.ts'
import { countOf, endpointsOf, pdDefault, runInterruptibly, sizeOf } from './backup-flags.ts'
import { connectCluster, type KeyspaceFlags, type SecurityFlags, securityOf } from './cluster-connection.ts'

interface RestoreFlags extends SecurityFlags, KeyspaceFlags {
  readonly pd: string
  readonly overwrite?: boolean
  readonly compare: boolean
  readonly rateLimit?: string
  readonly concurrency?: string
  readonly journal?: string
  readonly json?: boolean
}

const rateLimits = { min: KiB(1), max: GiB(1024) } as const
const maxConcurrency = 64

/** `stratakv restore <dir>`. */
export function restoreCommand(): Command {
  return new Command('restore')
    .description(
      'Verify a backup and restore it into a running StrataKV or TiKV cluster, or resume an interrupted restore.',
    )
    .argument('<folder>', 'directory of a complete backup')
    .option('--pd <host:port,...>', 'address of the placement driver', pdDefault)
    .option('--ca-path <file>', 'certificates of the authorities that have signed the certificates of the cluster')
    .option('--cert-path <file>', 'the certificate of this command, for a cluster that asks for one')
    .option('--key-path <file>', 'the key of this certificate')
    .option(
      '--keyspace <name>',
      'keyspace to restore into (API V2 only); the backup may be of any API version',
    )
    .option('--ttl', 'the cluster has TTL enabled (default: detected from the stores)')
    .option('--overwrite', 'allow a non-empty range: keys in the backup are overwritten, others are kept')
    .option('--no-compare', 'do not compare the cluster with the backup at the end')
    .option('--rate-limit <size>', 'bytes per second, such as 20MiB (default: no limit)')
    .option(
      '--concurrency <count>',
      `number of concurrent writes (default: ${defaultRestoreOptions.concurrency})`,
    )
    .option('--journal <folder>', 'directory for the progress journal (default: the backup directory)')
    .option('--json', 'print the result as one JSON object')
    .action(runRestore)
}

function runRestore(directory: string, flags: RestoreFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const tools = backupTools()
    await using connection = await connectCluster(tools, endpointsOf(flags.pd), securityOf(flags), flags)
    const manifest = await restoreBackup(
      { ...tools, cluster: connection.cluster },
      {
        ...defaultRestoreOptions,
        directory,
        journalDirectory: flags.journal ?? directory,
        overwrite: flags.overwrite ?? false,
        compare: flags.compare,
        ...(flags.rateLimit === undefined
          ? {}
          : { maxBytesPerSecond: sizeOf('--rate-limit', flags.rateLimit, rateLimits) }),
        ...(flags.concurrency === undefined
          ? {}
          : { concurrency: countOf('--concurrency', flags.concurrency, maxConcurrency) }),
        signal,
      },
    )
    process.stdout.write(outcomeText('restored', directory, manifest, flags.json))
  })
}
