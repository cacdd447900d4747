import { type MigrationProgress, migrateEngine } from '@stratakv/admin'
import {
  checkKeys,
  enforceKeyspaceBoundaries,
  type KeyCheckResult,
  MigrationController,
  MigrationRejectedError,
} from '@stratakv/api-migration'
import { createClient } from '@stratakv/client'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { MiB, noTelemetry, systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { Command } from 'commander'
import { defaultPdAddress, parseEndpoints, runInterruptibly } from './backup-flags.ts'
import { ProgressLine } from './progress-line.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

interface MigrateFlags extends SecurityFlags {
  readonly pd: string
}

interface ApiV2Flags extends MigrateFlags {
  readonly check?: boolean
}

/**
 * `stratakv migrate api-v2` migrates the raw keys of a running cluster from API V1 to API V2, or rolls the migration
 * back. `stratakv migrate engine` converts a data directory to RocksDB.
 */
export function migrateCommand(): Command {
  const apiV2 = withConnectionFlags(new Command('api-v2'))
    .description(
      'Migrate the raw keys of a running cluster from API V1 to API V2. Both V1 and V2 clients are served until "commit". Safe to interrupt and rerun.',
    )
    .option('--check', 'only check whether the cluster can be migrated, and list any blocking stores and keys')
    .action((flags: ApiV2Flags) => (flags.check ? runCheckOnly(flags) : startMigration(flags)))
  const commit = withConnectionFlags(new Command('commit'))
    .description('Stop serving API V1 clients and remove the old data. Irreversible.')
    .action((_: MigrateFlags, command: Command) => commitMigration(command.optsWithGlobals()))
  const rollback = withConnectionFlags(new Command('rollback'))
    .description('Return to API V1, keeping all writes from both V1 and V2 clients. Not available after "commit".')
    .action((_: MigrateFlags, command: Command) => rollBack(command.optsWithGlobals()))
  const engine = new Command('engine')
    .description(
      'Convert the data directory of a stopped node from LevelDB to RocksDB. Needs as much free space as the data takes. Safe to interrupt and rerun.',
    )
    .option('-s, --data-dir <dir>', 'the data directory', './stratakv-data')
    .action(({ dataDir }: { dataDir: string }) => runInterruptibly((signal) => convertDirectory(dataDir, signal)))
  return new Command('migrate')
    .description('Migrate data to another format.')
    .addCommand(engine)
    .addCommand(apiV2.addCommand(commit).addCommand(rollback))
}

async function convertDirectory(directory: string, signal: AbortSignal): Promise<void> {
  const progress = new ProgressLine(process.stderr, systemClock())
  const onProgress = ({ phase, doneBytes, totalBytes }: MigrationProgress) =>
    progress.show(`${phase}: ${Math.round(doneBytes / MiB(1))} MiB of about ${Math.round(totalBytes / MiB(1))} MiB`)
  const isConverted = await migrateEngine(directory, { signal, onProgress }).finally(() => progress.end())
  process.stdout.write(`${directory} ${isConverted ? 'now' : 'already'} uses RocksDB\n`)
}

function withConnectionFlags(command: Command): Command {
  return command
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
}

/** The context of one command invocation. */
interface CommandContext {
  readonly migration: MigrationController
  readonly checkKeys: () => Promise<KeyCheckResult>
  readonly signal: AbortSignal
  readonly print: (text: string) => void
}

function withCluster(flags: MigrateFlags, run: (context: CommandContext) => Promise<void>): Promise<void> {
  return runInterruptibly(async (signal) => {
    const deps = { clock: systemClock(), random: systemRandom() }
    const security = toSecurityOptions(flags)
    const endpoints = parseEndpoints(flags.pd)
    const progress = new ProgressLine(process.stderr, deps.clock)
    const rpc = grpcRpc(deps, security === undefined ? {} : { security })
    const placementDriver = new PdClient({ ...deps, rpc }, { endpoints, failFast: true })
    const client = createClient(
      { ...deps, rpc, placementDriver, telemetry: noTelemetry() },
      { requestSource: 'stratakv-migrate' },
    )
    const pdHttp = new PdHttpClient({ endpoints, security })
    const migration = new MigrationController({
      clock: deps.clock,
      records: placementDriver.records,
      placementDriver,
      enforceBoundaries: (isEnforced) => enforceKeyspaceBoundaries(pdHttp, isEnforced),
      onProgress: (text) => progress.show(text),
    })
    const print = (text: string) => {
      progress.end()
      process.stdout.write(`${text}\n`)
    }
    try {
      const runCheck = () => checkKeys(client.raw, (count) => progress.show(`checking: ${count} keys`), signal)
      await run({ migration, checkKeys: runCheck, signal, print })
    } finally {
      progress.end()
      await client.close()
      placementDriver.close()
      await rpc.close()
    }
  })
}

/** @throws MigrationRejectedError listing the blocking keys */
function summarizeKeyCheck({ blockingKeys, blockingKeyCount, rawKeyCount, tidbKeyCount }: KeyCheckResult): string {
  if (blockingKeyCount > 0) {
    const listed = blockingKeys.map(
      ({ key, columnFamily, reason }) => `${key} in column family ${columnFamily}: ${reason}`,
    )
    const rest = blockingKeyCount > blockingKeys.length ? [`and ${blockingKeyCount - blockingKeys.length} more`] : []
    throw new MigrationRejectedError(`${blockingKeyCount} keys block the migration`, [...listed, ...rest])
  }
  const tidb = tidbKeyCount === 0 ? '' : `; ${tidbKeyCount} TiDB MVCC versions and locks are left unchanged`
  return `${rawKeyCount} raw keys can be migrated to API V2${tidb}`
}

function runCheckOnly(flags: ApiV2Flags): Promise<void> {
  return withCluster(flags, async ({ migration, checkKeys, print }) => {
    const { phase } = (await migration.readStatus()).state
    if (phase === 'committed' || phase === 'finished') return print('the cluster already uses API V2')
    await migration.checkStores()
    print(summarizeKeyCheck(await checkKeys()))
  })
}

function startMigration(flags: ApiV2Flags): Promise<void> {
  return withCluster(flags, async ({ migration, checkKeys, signal, print }) => {
    const { phase } = (await migration.readStatus()).state
    if (phase === 'committed' || phase === 'finished') return print('the cluster already uses API V2')
    // The key check scans the whole cluster, so the quick store check comes first.
    await migration.checkStores()
    if (phase === 'none') print(summarizeKeyCheck(await checkKeys()))
    await migration.begin(signal)
    print('the cluster now serves both API V1 and API V2 clients')
    await migration.awaitCopied(signal)
    print('all keys have been copied. Switch all clients to API V2, then run: stratakv migrate api-v2 commit')
  })
}

function commitMigration(flags: MigrateFlags): Promise<void> {
  return withCluster(flags, async ({ migration, signal, print }) => {
    await migration.commit(signal)
    print('the cluster now uses API V2. If the configuration of a store sets storage.api-version, change it to 2')
    await migration.awaitFinished(signal)
    print('the old data has been removed')
  })
}

function rollBack(flags: MigrateFlags): Promise<void> {
  return withCluster(flags, async ({ migration, signal, print }) => {
    await migration.rollBack(signal)
    print('the cluster uses API V1')
  })
}
