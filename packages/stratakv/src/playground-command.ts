import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@stratakv/core'
import { Command } from 'commander'
import { CommandError } from './command-error.ts'
import { addFaultFlags, type FaultFlags, parseFaultFlags } from './fault-flags.ts'
import { flagValueError, parseIntegerFlag } from './flag-value.ts'
import { type ConfigValues, nodeConfig } from './node-flags.ts'
import { standardModules, withStrictMode } from './node-modules.ts'
import { preparePlaygroundAccess } from './playground-access.ts'
import { PlaygroundTidb } from './playground-tidb.ts'
import { runCluster } from './run-cluster.ts'
import { runNode, withErrorReporting } from './run-node.ts'

interface PlaygroundFlags extends FaultFlags {
  readonly stores: string
  readonly dir?: string
  readonly memory?: boolean
  readonly processes?: boolean
  readonly tidb?: string
  readonly accessControl?: boolean
  readonly strict?: boolean
  readonly basePort?: string
  readonly config?: string
  readonly logLevel?: string
}

const maxPort = 65_535
const maxStoreCount = 100

/**
 * Tick intervals that are shorter than the production defaults, so that the cluster reacts within seconds. The
 * configuration file can override them.
 */
const fastTickDefaults: ConfigValues = {
  'raftstore.raft-base-tick-interval': '100ms',
  'raftstore.pd-heartbeat-tick-interval': '1s',
  'raftstore.pd-store-heartbeat-tick-interval': '1s',
}

/**
 * `stratakv playground` runs a local cluster for experiments and tests. Its data is removed on exit unless `--dir` is
 * given.
 */
export function playgroundCommand(): Command {
  const command = new Command('playground')
    .description(
      'Run a local node or cluster for experiments and tests. Its data is removed on exit unless --dir is given.',
    )
    .option('--stores <count>', 'number of stores; each region has a replica on up to three of them', '1')
    .option(
      '--processes',
      'run each store in a separate process, so that you can kill one; it is restarted unless --memory is given',
    )
    .option('--dir <dir>', 'data directory, kept after exit (default: a temporary directory, removed on exit)')
    .option('--tidb <path>', 'also run this tidb-server binary, and print the mysql command')
    .option(
      '--access-control',
      'create certificates, and use API V2 with access control, an administrator and one application',
    )
    .option('--strict', "follow the rules of TiKV and PD 6.5 to 8.5, and hide StrataKV's extensions")
    .option('--memory', 'keep all data in memory')
    .option(
      '--base-port <port>',
      'PD port; each store, and then TiDB, uses the next two ports; 0 picks free ports ' +
        '(default: PD 2379, gRPC from 20160, status from 20180, TiDB 4000 and 10080)',
    )
    .option('-C, --config <file>', "TiKV's TOML configuration file; flags take precedence")
    .option('-L, --log-level <level>', 'debug, info, warn or error (default: warn)')
    .addHelpText(
      'after',
      '\nExamples:\n  stratakv playground --memory                          one in-memory node\n' +
        '  stratakv playground --stores 3                        a cluster of three stores in this process\n' +
        '  stratakv playground --stores 3 --processes            three stores in separate processes\n' +
        '  stratakv playground --tidb ./tidb-server              SQL through TiDB\n' +
        '  stratakv playground --memory --base-port 0 --faults   fault injection: curl -d \'"Raw*: NotLeader 20%"\' http://STATUS/faults\n',
    )
    .action(runPlayground)
  return addFaultFlags(command)
}

function runPlayground(flags: PlaygroundFlags): Promise<void> {
  return withErrorReporting(async () => {
    const storeCount = parseIntegerFlag('--stores', flags.stores, 1, maxStoreCount)
    if (flags.memory && flags.dir !== undefined) {
      throw flagValueError('--dir', flags.dir, 'either --dir or --memory, not both')
    }
    if (flags.strict && flags.accessControl)
      throw new CommandError('STRATAKV_FLAG_CONFLICT', '--strict excludes --access-control, which TiKV does not have')
    if (flags.tidb === '') throw flagValueError('--tidb', flags.tidb, 'the path of a tidb-server binary')
    if (flags.dir !== undefined) return runIn(flags.dir, flags.dir, flags, storeCount)
    if (flags.memory && flags.tidb === undefined && !flags.accessControl)
      return runIn('', 'in memory', flags, storeCount)
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-playground-'))
    try {
      await runIn(directory, flags.memory ? 'in memory' : `${directory}, removed on exit`, flags, storeCount)
    } finally {
      await rm(directory, { recursive: true, force: true })
    }
  })
}

/**
 * @param directory holds the data of a single node, or a subdirectory for PD and each store, one for TiDB and one
 * for certificates. With `--memory`, only the last two exist
 */
async function runIn(
  directory: string,
  dataLocation: string,
  flags: PlaygroundFlags,
  storeCount: number,
): Promise<void> {
  const faults = parseFaultFlags(flags)
  const useProcesses = flags.processes === true
  const isCluster = storeCount > 1 || useProcesses
  if (!isCluster && existsSync(join(directory, 'store-1'))) {
    const message = `${directory} holds a cluster: pass the --stores or --processes with which it was created`
    throw new CommandError('STRATAKV_FLAG_CONFLICT', message)
  }

  const storageConfig = flags.memory ? { 'storage.engine': 'memory' } : { 'storage.data-dir': directory }
  const access = flags.accessControl ? await preparePlaygroundAccess(join(directory, 'tls')) : undefined
  const tidb =
    flags.tidb === undefined
      ? undefined
      : await PlaygroundTidb.prepare(
          { clock: systemClock(), output: process.stderr },
          {
            program: flags.tidb,
            directory: join(directory, 'tidb'),
            sqlPort: portOf(flags.basePort, storeCount, 1) ?? 4000,
            statusPort: portOf(flags.basePort, storeCount, 2) ?? 10080,
          },
        )

  const checkedConfig = await nodeConfig({
    modules: standardModules(),
    defaults: {
      'log.level': 'warn',
      ...(isCluster && fastTickDefaults),
      ...(access && { 'storage.api-version': 2 }),
      ...tidb?.storeDefaults,
    },
    file: flags.config,
    flags: { 'log.level': flags.logLevel, ...addressConfig(flags, storeCount), ...storageConfig, ...access?.config },
  })
  const { config } = checkedConfig
  if (flags.tidb !== undefined && config['security.cert-path'] !== '')
    throw new CommandError('STRATAKV_FLAG_CONFLICT', '--tidb does not support TLS: start tidb-server yourself')
  tidb?.checkStoreVersion(config['server.advertise-version'])

  if (!isCluster) {
    const composition = { parts: {}, schedulers: [], modules: withStrictMode(standardModules(), flags.strict) }
    return runNode({ checkedConfig, composition, dataLocation, faults, tidb, onServe: access?.setUp })
  }

  const dataDir = config['storage.data-dir']
  const stores = Array.from({ length: storeCount }, (_, index) => ({
    ...storeAddresses(flags.basePort, index),
    dataDir: `${dataDir}/store-${index + 1}`,
  }))
  return runCluster({
    checkedConfig,
    stores,
    pdDirectory: `${dataDir}/pd`,
    dataLocation,
    useProcesses,
    isStrict: flags.strict ?? false,
    faults,
    tidb,
    onServe: access?.setUp,
  })
}

/**
 * Returns the main port (`offset` 1) or the status port (`offset` 2) of the server with the zero-based `index`.
 * `--base-port` is PD's port. Each store, and then TiDB, uses the next two ports.
 */
function portOf(basePort: string | undefined, index: number, offset: 1 | 2): number | undefined {
  if (basePort === undefined) return undefined
  return Number(basePort) === 0 ? 0 : Number(basePort) + 2 * index + offset
}

function storeAddresses(basePort: string | undefined, index: number) {
  return {
    address: `127.0.0.1:${portOf(basePort, index, 1) ?? 20160 + index}`,
    statusAddress: `127.0.0.1:${portOf(basePort, index, 2) ?? 20180 + index}`,
  }
}

function addressConfig({ basePort, tidb }: PlaygroundFlags, storeCount: number): ConfigValues {
  if (basePort === undefined) return {}
  const serverCount = storeCount + (tidb === undefined ? 0 : 1)
  const base = parseIntegerFlag('--base-port', basePort, 0, maxPort - 2 * serverCount)
  const { address, statusAddress } = storeAddresses(basePort, 0)
  return { 'embedded-pd.addr': `127.0.0.1:${base}`, 'server.addr': address, 'server.status-addr': statusAddress }
}
