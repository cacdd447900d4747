import type { Dashboard } from '@stratakv/dashboard'
import { type ConfigKeyName, PlacementDriverNode } from '@stratakv/server'
import { Command } from 'commander'
import { checkDataDirFlag } from './flag-value.ts'
import { nodeConfig } from './node-flags.ts'
import { loadPlugins, PluginError, pluginOption } from './node-modules.ts'
import { pdMembersCommand } from './pd-members-command.ts'
import { pdStatusCommand } from './pd-status-command.ts'
import {
  isStopRequested,
  openLog,
  printBanner,
  runAndExit,
  startupSignal,
  waitForStopSignal,
  warnAboutUnknownKeys,
} from './run-node.ts'

interface PdFlags {
  readonly config?: string
  readonly plugin?: string[]
  readonly dataDir?: string
  readonly memory?: boolean
  readonly addr?: string
  readonly advertiseAddr?: string
  readonly join?: string
  readonly logLevel?: string
}

const configKeyByFlag: Record<Exclude<keyof PdFlags, 'config' | 'plugin' | 'memory' | 'join'>, ConfigKeyName> = {
  dataDir: 'storage.data-dir',
  addr: 'embedded-pd.addr',
  advertiseAddr: 'embedded-pd.advertise-addr',
  logLevel: 'log.level',
}

/** `stratakv pd` runs a standalone PD until SIGINT or SIGTERM. */
export function pdCommand(): Command {
  return new Command('pd')
    .description('Run a standalone PD (placement driver). Start stores with `server --pd-endpoints`.')
    .option('-C, --config <file>', 'TOML configuration file (see the replication.* and schedule.* keys)')
    .option('-s, --data-dir <dir>', 'data directory; PD uses its pd/ subdirectory (default: ./stratakv-data)')
    .option('--memory', 'keep all data in memory')
    .option('-A, --addr <host:port>', 'listen address for clients and stores (default: 127.0.0.1:2379)')
    .option('--advertise-addr <host:port>', 'address advertised to clients (default: --addr)')
    .option(
      '--join <host:port,...>',
      'addresses of all PD members, including this one; pass the same list to every member',
    )
    .option('-L, --log-level <level>', 'debug, info, warn, error or fatal (default: info)')
    .addOption(pluginOption())
    .action(runPd)
    .addCommand(pdMembersCommand())
    .addCommand(pdStatusCommand())
}

function runPd(flags: PdFlags): Promise<void> {
  return runAndExit(async () => {
    const flagValues = Object.entries(configKeyByFlag).map(([flag, key]) => [
      key,
      flags[flag as keyof typeof configKeyByFlag],
    ])
    const engine = flags.memory ? { 'storage.engine': 'memory' } : {}
    const { parts, ...composition } = await loadPlugins(flags.plugin)
    if (Object.keys(parts).length > 0)
      throw new PluginError(flags.plugin!.join(', '), 'a standalone PD takes schedulers and modules, but no parts')
    const { config, unknownKeys } = nodeConfig({
      modules: composition.modules,
      file: flags.config,
      flags: { ...Object.fromEntries(flagValues), ...engine, 'embedded-pd.join': flags.join?.split(',') },
    })
    checkDataDirFlag(flags, config['storage.engine'])
    const logger = openLog(config)
    warnAboutUnknownKeys(unknownKeys, logger)
    const stopSignal = waitForStopSignal()
    const signal = startupSignal(stopSignal)
    const directory = config['storage.engine'] === 'memory' ? undefined : `${config['storage.data-dir']}/pd`
    const options = { ...composition, directory, config, logger, signal, processMetrics: true }
    await using pd = await PlacementDriverNode.open(options)
    try {
      printBanner(formatBanner(pd, await pd.serve()), logger)
    } catch (error) {
      if (!isStopRequested(signal)) throw error
    }
    const failure = pd.failed.then((error) => {
      process.exitCode = 1
      return error.message
    })
    logger.info(`${await Promise.race([stopSignal, failure])}: shutting down`)
  })
}

function formatBanner(pd: PlacementDriverNode, { address, clusterId }: { address: string; clusterId: bigint }): string {
  const members = pd.config['embedded-pd.join'].join(',')
  const addresses =
    members === ''
      ? `placement driver   ${address}      stratakv server --pd-endpoints ${address}`
      : `member             ${address}\n  placement driver   stratakv server --pd-endpoints ${members}`
  return `
StrataKV PD ${members === '' ? '' : 'member '}is ready (cluster ${clusterId})

  ${addresses}
  dashboard          ${pd.module<Dashboard | undefined>('dashboard')?.url ?? 'off'}

Press Ctrl-C to stop.
`
}
