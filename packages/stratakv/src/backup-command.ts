import { systemClock, systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { productVersion } from '@stratakv/server'
import { createChecksum, createKernels, findNativeChecksum } from '@stratakv/wasm'
import { Command } from 'commander'
import { type Manifest, sumOf } from './backup/manifest.ts'
import { defaultBackupOptions, fileBytesLimits, takeBackup } from './backup/take-backup.ts'
import { verifyBackup } from './backup/verify-backup.ts'
import {
  endpointsOf,
  pdDefault,
  progressText,
  rangeOf,
  runInterruptibly,
  secondsOf,
  sizeOf,
  timestampOf,
} from './backup-flags.ts'
import { connectCluster, type KeyspaceFlags, type SecurityFlags, securityOf } from './cluster-connection.ts'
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

/** The dependencies of backup and restore, except for the cluster. */
export function backupTools() {
  const clock = systemClock()
  const line = new ProgressLine(process.stderr, clock)
  return {
    fs: createNodeFileSystem(),
    clock,
    random: systemRandom(),
    checksum: createChecksum({ kernels: createKernels(), native: findNativeChecksum() }),
    onProgress: (progress: Parameters<typeof progressText>[0]) => line.show(progressText(progress), progress.isDone),
  }
}

/** `stratakv backup FOLDER` and `stratakv backup verify FOLDER`. */
export function backupCommand(): Command {
  return new Command('backup')
    .description(
      'Back up a running cluster, of StrataKV or TiKV, as it is at one timestamp. Continues an interrupted backup.',
    )
    .argument('<folder>', 'a new or empty folder, or one with an interrupted backup')
    .option('--pd <host:port,...>', 'address of the placement driver', pdDefault)
    .option('--ca-path <file>', 'certificates of the authorities that have signed the certificates of the cluster')
    .option('--cert-path <file>', 'the certificate of this command, for a cluster that asks for one')
    .option('--key-path <file>', 'the key of this certificate')
    .option(
      '--at <timestamp>',
      'the moment to back up: a timestamp of the cluster, or a time such as 2026-11-25T22:28:14Z (default: now)',
    )
    .option('--raw', 'back up raw keys; they have no timestamps, so each is backed up as it is when it is read')
    .option('--keyspace <name>', 'back up the keys of this keyspace, in a cluster with API V2')
    .option('--ttl', 'raw values can expire in this cluster (default: the stores are asked)')
    .option('--no-ttl', 'leave out when raw values expire: faster, but they never do after a restore')
    .option('--start <hex>', 'the first key to back up (default: the first of the cluster)')
    .option('--end <hex>', 'back up only keys before this one (default: all)')
    .option('--file-size <size>', 'size of a data file; an interruption costs at most one file (default: 128MiB)')
    .option('--no-compress', 'do not compress the data')
    .option('--gc-ttl <duration>', 'time within which an interrupted backup can be continued (default: 1h)')
    .option('--json', 'print the result as one JSON object')
    .action(runBackup)
    .addCommand(
      new Command('verify')
        .description('Read a whole backup and check that it is undamaged. Needs no cluster.')
        .argument('<folder>', 'the folder of a complete backup')
        .option('--json', 'print the result as one JSON object')
        .action(runVerify),
    )
}

function runBackup(directory: string, flags: BackupFlags): Promise<void> {
  return runInterruptibly(async (signal) => {
    const tools = backupTools()
    await using connection = await connectCluster(tools, endpointsOf(flags.pd), securityOf(flags), flags)
    const manifest = await takeBackup(
      { ...tools, cluster: connection.cluster },
      {
        directory,
        mode: flags.raw ? 'raw' : 'txn',
        range: rangeOf(flags.start, flags.end),
        ...(flags.at === undefined ? {} : { at: timestampOf(flags.at) }),
        version: productVersion,
        compress: flags.compress,
        maxFileBytes:
          flags.fileSize === undefined
            ? defaultBackupOptions.maxFileBytes
            : sizeOf('--file-size', flags.fileSize, fileBytesLimits),
        protectSeconds:
          flags.gcTtl === undefined ? defaultBackupOptions.protectSeconds : secondsOf('--gc-ttl', flags.gcTtl),
        signal,
      },
    )
    process.stdout.write(outcomeText('backed up', directory, manifest, flags.json))
  })
}

function runVerify(directory: string, _flags: object, command: Command): Promise<void> {
  return runInterruptibly(async (signal) => {
    const manifest = await verifyBackup(backupTools(), directory, signal)
    // `backup` has a flag --json too, and commander may have given it to that command.
    const { json } = command.optsWithGlobals<{ json?: boolean }>()
    process.stdout.write(outcomeText('whole', directory, manifest, json))
  })
}

/** Describes a backup: as one line for people, or as one JSON object. */
export function outcomeText(what: string, directory: string, manifest: Manifest, json: boolean | undefined): string {
  const { mode, apiVersion, keyspace, ts, clusterId, files, createdBy } = manifest
  const { count, bytes, crc64Xor } = sumOf(manifest)
  if (json) {
    return `${JSON.stringify({ directory, mode, apiVersion, keyspace, ts: `${ts}`, clusterId: `${clusterId}`, createdBy, files: files.length, count, bytes, crc64Xor: `${crc64Xor}` })}\n`
  }
  const when = mode === 'txn' ? ` as of ${ts}` : ', raw'
  const where = apiVersion === 'v2' ? `, keyspace ${keyspace}` : ''
  return `${what}: ${directory}, cluster ${clusterId}${where}${when}, ${count} pairs, ${bytes} bytes, checksum ${crc64Xor}\n`
}
