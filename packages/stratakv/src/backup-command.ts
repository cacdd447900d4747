import { systemClock, systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { productVersion } from '@stratakv/server'
import { createChecksum, createKernels, findNativeChecksum } from '@stratakv/wasm'
import { Command } from 'commander'
import { type Manifest, totalChecksum } from './backup/manifest.ts'
import { defaultBackupOptions, fileBytesLimits, takeBackup } from './backup/take-backup.ts'
import { verifyBackup } from './backup/verify-backup.ts'
import {
  defaultPdAddress,
  formatProgress,
  parseEndpoints,
  parseRangeFlags,
  parseSecondsFlag,
  parseSizeFlag,
  parseTimestampFlag,
  runInterruptibly,
} from './backup-flags.ts'
import { connectCluster, type KeyspaceFlags, type SecurityFlags, toSecurityOptions } from './cluster-connection.ts'
import { ProgressLine } from './progress-line.ts'

interface BackupFlags extends SecurityFlags, KeyspaceFlags {
  readonly pd: string
  readonly at?: string
  readonly raw?: boolean
  readonly start?: string
  readonly end?: string
  readonly fileSize?: string
  readonly compress: boolean
  readonly gcTtl?: string
  readonly json?: boolean
}

/** Creates the dependencies of backup and restore, except for the cluster connection. */
export function createBackupDeps() {
  const clock = systemClock()
  const progressLine = new ProgressLine(process.stderr, clock)
  return {
    fs: createNodeFileSystem(),
    clock,
    random: systemRandom(),
    checksum: createChecksum({ kernels: createKernels(), native: findNativeChecksum() }),
    onProgress: (progress: Parameters<typeof formatProgress>[0]) =>
      progressLine.show(formatProgress(progress), progress.isDone),
  }
}

/** Defines `stratakv backup <dir>` and `stratakv backup verify <dir>`. */
export function backupCommand(): Command {
  return new Command('backup')
    .description(
      'Back up a running StrataKV or TiKV cluster at a consistent timestamp, or resume an interrupted backup.',
    )
    .argument('<dir>', 'a new or empty directory, or one that contains an interrupted backup')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .option(
      '--at <timestamp>',
      'snapshot to back up: a TSO timestamp or a time such as 2026-11-25T22:28:14Z (default: now)',
    )
    .option('--raw', 'back up raw keys (not a point-in-time snapshot: raw keys have no timestamps)')
    .option('--keyspace <name>', 'keyspace to back up (API V2 only)')
    .option('--ttl', 'the cluster has TTL enabled (default: detected from the stores)')
    .option('--no-ttl', 'do not back up TTLs: faster, but restored values never expire')
    .option('--start <hex>', 'start key, inclusive (default: unbounded)')
    .option('--end <hex>', 'end key, exclusive (default: unbounded)')
    .option(
      '--file-size <size>',
      'target size of each data file; an interruption loses at most one file (default: 128MiB)',
    )
    .option('--no-compress', 'do not compress the data')
    .option(
      '--gc-ttl <duration>',
      'TTL of the service GC safe point: how long an interrupted backup remains resumable (default: 1h)',
    )
    .option('--json', 'print the result as one JSON object')
    .action(runBackup)
    .addCommand(
      new Command('verify')
        .description('Verify the integrity of a backup. Does not need a cluster.')
        .argument('<dir>', 'directory of a complete backup')
        .option('--json', 'print the result as one JSON object')
        .action(runVerify),
    )
}

function runBackup(directory: string, flags: BackupFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const deps = createBackupDeps()
    await using connection = await connectCluster(deps, parseEndpoints(flags.pd), toSecurityOptions(flags), flags)
    const manifest = await takeBackup(
      { ...deps, cluster: connection.cluster },
      {
        directory,
        mode: flags.raw ? 'raw' : 'txn',
        range: parseRangeFlags(flags.start, flags.end),
        ...(flags.at === undefined ? {} : { at: parseTimestampFlag(flags.at) }),
        version: productVersion,
        compress: flags.compress,
        maxFileBytes:
          flags.fileSize === undefined
            ? defaultBackupOptions.maxFileBytes
            : parseSizeFlag('--file-size', flags.fileSize, fileBytesLimits),
        gcTtlSeconds:
          flags.gcTtl === undefined ? defaultBackupOptions.gcTtlSeconds : parseSecondsFlag('--gc-ttl', flags.gcTtl),
        signal,
      },
    )
    process.stdout.write(formatBackupSummary('backed up', directory, manifest, flags.json))
  })
}

function runVerify(directory: string, _flags: object, command: Command): Promise<void> {
  return runInterruptibly(async (signal) => {
    const manifest = await verifyBackup(createBackupDeps(), directory, signal)
    // `backup` also has a --json flag, so commander may have assigned it to the parent command.
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    process.stdout.write(formatBackupSummary('verified', directory, manifest, json))
  })
}

/** Formats a backup summary as one human-readable line or as one JSON object. */
export function formatBackupSummary(
  action: string,
  directory: string,
  manifest: Manifest,
  json: boolean | undefined,
): string {
  const { mode, apiVersion, keyspace, ts, clusterId, files, createdBy } = manifest
  const { count, bytes, crc64Xor } = totalChecksum(manifest)
  if (json) {
    return `${JSON.stringify({ directory, mode, apiVersion, keyspace, ts: `${ts}`, clusterId: `${clusterId}`, createdBy, files: files.length, count, bytes, crc64Xor: `${crc64Xor}` })}\n`
  }
  const timestampSuffix = mode === 'txn' ? ` as of ${ts}` : ', raw'
  const keyspaceSuffix = apiVersion === 'v2' ? `, keyspace ${keyspace}` : ''
  return `${action}: ${directory}, cluster ${clusterId}${keyspaceSuffix}${timestampSuffix}, ${count} pairs, ${bytes} bytes, checksum ${crc64Xor}\n`
}
