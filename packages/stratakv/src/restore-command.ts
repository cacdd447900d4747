import { type KeyspaceOptions, restoreCluster } from '@stratakv/admin'
import { GiB, KiB } from '@stratakv/core'
import { Command } from 'commander'
import { createProgressPrinter, formatBackupSummary } from './backup-command.ts'
import {
  defaultPdAddress,
  parseCountFlag,
  parseEndpoints,
  parseSizeFlag,
  parseTimestampFlag,
  runInterruptibly,
} from './backup-flags.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

interface RestoreFlags extends SecurityFlags, KeyspaceOptions {
  readonly pd: string
  readonly to?: string
  readonly overwrite?: boolean
  readonly compare: boolean
  readonly rateLimit?: string
  readonly concurrency?: string
  readonly journal?: string
  readonly json?: boolean
}

const rateLimitRange = { min: KiB(1), max: GiB(1024) } as const
const maxConcurrency = 64

/** Defines `stratakv restore <dir>`. */
export function restoreCommand(): Command {
  return new Command('restore')
    .description(
      'Verify a backup and restore it into a running StrataKV or TiKV cluster, or resume an interrupted restore.',
    )
    .argument('<dir...>', 'directory or s3://BUCKET/PREFIX of a complete backup, or of each backup of a chain')
    .option(
      '--to <timestamp>',
      'point in time: a TSO timestamp or a time such as 2026-11-25T22:28:14Z (default: the latest)',
    )
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .option('--keyspace <name>', 'keyspace to restore into (API V2 only); the backup may be of any API version')
    .option('--ttl', 'the cluster has TTL enabled (default: detected from the stores)')
    .option('--overwrite', 'restore into a non-empty range: overwrite keys that are in the backup, keep the others')
    .option('--no-compare', 'do not compare the cluster with the backup at the end')
    .option('--rate-limit <size>', 'maximum bytes per second, such as 20MiB (default: no limit)')
    .option('--concurrency <count>', 'number of concurrent writes (default: 4)')
    .option('--journal <dir>', 'directory for the progress journal (default: the backup directory)')
    .option('--json', 'print the result as one JSON object')
    .action(runRestore)
}

function runRestore(directories: string[], flags: RestoreFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const { rateLimit, concurrency, keyspace, ttl, overwrite, compare } = flags
    const cluster = { endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) }
    const summary = await restoreCluster(cluster, directories, {
      ...{ keyspace, ttl, overwrite, compare, signal },
      to: flags.to === undefined ? undefined : parseTimestampFlag(flags.to, '--to'),
      journalDirectory: flags.journal,
      maxBytesPerSecond: rateLimit === undefined ? undefined : parseSizeFlag('--rate-limit', rateLimit, rateLimitRange),
      concurrency: concurrency === undefined ? undefined : parseCountFlag('--concurrency', concurrency, maxConcurrency),
      onProgress: createProgressPrinter(),
    })
    process.stdout.write(formatBackupSummary('restored', directories.at(-1)!, summary, flags.json))
  })
}
