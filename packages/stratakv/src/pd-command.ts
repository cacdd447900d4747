import {
  type ConfigKeyName,
  type Logger,
  PlacementDriverMemberNode,
  PlacementDriverNode,
  type PlacementDriverNodeOptions,
} from '@stratakv/server'
import { Command } from 'commander'
import { nodeConfig } from './node-flags.ts'
import { pdMembersCommand } from './pd-members-command.ts'
import { pdStatusCommand } from './pd-status-command.ts'
import { openLog, printBanner, waitForStopSignal, warnAboutUnknownKeys, withErrorReporting } from './run-node.ts'

interface PdFlags {
  readonly config?: string
  readonly dataDir?: string
  readonly memory?: boolean
  readonly addr?: string
  readonly advertiseAddr?: string
  readonly join?: string
  readonly logLevel?: string
}

const configKeyByFlag: Record<Exclude<keyof PdFlags, 'config' | 'memory' | 'join'>, ConfigKeyName> = {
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
    .action(runPd)
    .addCommand(pdMembersCommand())
    .addCommand(pdStatusCommand())
}

function runPd(flags: PdFlags): Promise<void> {
  return withErrorReporting(async () => {
    const flagValues = Object.entries(configKeyByFlag).map(([flag, key]) => [
      key,
      flags[flag as keyof typeof configKeyByFlag],
    ])
    const engine = flags.memory ? { 'storage.engine': 'memory' } : {}
    const { config, unknownKeys } = nodeConfig({
      file: flags.config,
      flags: { ...Object.fromEntries(flagValues), ...engine, 'embedded-pd.join': flags.join?.split(',') },
    })
    const logger = openLog(config)
    warnAboutUnknownKeys(unknownKeys, logger)
    const stopSignal = waitForStopSignal()
    const options = {
      directory: `${config['storage.data-dir']}/pd`,
      config,
      logger,
      processMetrics: true,
      profiling: true,
    }
    if (config['embedded-pd.join'].length > 0) {
      await runMember(options, stopSignal)
      return
    }
    await using pd = await PlacementDriverNode.open(options)
    const address = await pd.serve()
    printBanner(
      `\nStrataKV PD is ready (cluster ${pd.placementDriver.id})\n\n  placement driver   ${address}      stratakv server --pd-endpoints ${address}\n  dashboard          ${await pd.dashboardUrl()}\n\nPress Ctrl-C to stop.\n`,
      logger,
    )
    logger.info(`${await stopSignal}: shutting down`)
  })
}

async function runMember(
  options: PlacementDriverNodeOptions & { readonly logger: Logger },
  stopSignal: Promise<string>,
): Promise<void> {
  const { logger } = options
  await using member = await PlacementDriverMemberNode.open(options)
  const abortController = new AbortController()
  void stopSignal.then(() => abortController.abort())
  try {
    const clusterId = await member.ready(abortController.signal)
    const endpoints = member.join.join(',')
    printBanner(
      `\nStrataKV PD member is ready (cluster ${clusterId})\n\n  member             ${member.address}\n  placement driver   stratakv server --pd-endpoints ${endpoints}\n  dashboard          ${await member.dashboardUrl(abortController.signal)}\n\nPress Ctrl-C to stop.\n`,
      logger,
    )
  } catch (error) {
    if (!abortController.signal.aborted) throw error
  }
  const failure = member.failed.then((error) => {
    process.exitCode = 1
    return error.message
  })
  logger.info(`${await Promise.race([stopSignal, failure])}: shutting down`)
}
