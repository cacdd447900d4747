import type { Dashboard } from '@stratakv/dashboard'
import { type Config, PlacementDriverNode } from '@stratakv/server'
import { type ConfigKeyName, memberEndpoints } from '@stratakv/server/internal'
import { Command, Option } from 'commander'
import { checkDataDirFlag, checkMetricsAddrFlag } from './flag-value.ts'
import { nodeConfig } from './node-flags.ts'
import { loadPlugins, pluginError, pluginOption } from './node-modules.ts'
import { pdForgetBackupCommand } from './pd-forget-backup-command.ts'
import { pdMembersCommand } from './pd-members-command.ts'
import { pdRemoveRecordCommand } from './pd-remove-record-command.ts'
import { pdResumeGcCommand } from './pd-resume-gc-command.ts'
import { pdServerSettings, translatePdServerSettings } from './pd-server-settings.ts'
import { pdStatusCommand } from './pd-status-command.ts'
import { isStopRequested, openLog, printBanner, runAndExit, startupSignal, waitForStopSignal } from './run-node.ts'
import { printConfigCheck, warnAboutUnknownKeys } from './unused-keys.ts'

interface PdFlags {
  readonly config?: string
  readonly plugin?: string[]
  readonly dataDir?: string
  readonly memory?: boolean
  readonly addr?: string
  readonly advertiseAddr?: string
  readonly logLevel?: string
  readonly logFile?: string
  readonly cacert?: string
  readonly cert?: string
  readonly key?: string
  readonly configCheck?: boolean
  readonly forceNewCluster?: boolean
  readonly metricsAddr?: string
}

const configKeyByFlag: Record<
  Exclude<keyof PdFlags, 'config' | 'plugin' | 'memory' | 'configCheck' | 'forceNewCluster' | 'metricsAddr'>,
  ConfigKeyName
> = {
  dataDir: 'storage.data-dir',
  addr: 'embedded-pd.addr',
  advertiseAddr: 'embedded-pd.advertise-addr',
  logLevel: 'log.level',
  logFile: 'log.file.filename',
  cacert: 'security.ca-path',
  cert: 'security.cert-path',
  key: 'security.key-path',
}

const pdServerFlagGroup = 'Flags of pd-server:'

/** `stratakv pd` runs a standalone PD until SIGINT or SIGTERM. */
export function pdCommand(): Command {
  return new Command('pd')
    .description('Run a standalone PD (placement driver). Start stores with `server --pd-endpoints`.')
    .option('-C, --config <file>', 'TOML configuration file (see the replication.* and schedule.* keys)')
    .option('--config-check', 'validate the configuration, list the keys that have no effect, and exit')
    .option('-s, --data-dir <dir>', 'data directory; PD uses its pd/ subdirectory (default: ./stratakv-data)')
    .option('--memory', 'keep all data in memory')
    .option('-A, --addr <host:port>', 'listen address for clients and stores (default: 127.0.0.1:2379)')
    .option('--advertise-addr <host:port>', 'address advertised to clients (default: --addr)')
    .option(
      '--join <host:port,...>',
      'addresses of all PD members, including this one; pass the same list to every member',
    )
    .option('-L, --log-level <level>', 'debug, info, warn, error or fatal (default: info)')
    .option('--log-file <file>', 'write the log to this file (default: standard error)')
    .addOption(pluginOption())
    .optionsGroup(pdServerFlagGroup)
    .option('--name <name>', 'unique name of this member (default: derived from its address)')
    .addOption(new Option('--client-urls <url>', '--addr as a URL').conflicts('addr'))
    .addOption(new Option('--advertise-client-urls <url>', '--advertise-addr as a URL').conflicts('advertiseAddr'))
    .option('--peer-urls <url>', 'listen URL at which the other members discover this one')
    .option('--advertise-peer-urls <url>', "this member's URL in --initial-cluster (default: --peer-urls)")
    .option('--initial-cluster <name=url,...>', 'names and peer URLs of all members of a new cluster')
    .option('--cacert <file>', 'CA certificate file for TLS')
    .option('--cert <file>', 'certificate file for TLS')
    .option('--key <file>', 'private key file of the certificate')
    .addOption(new Option('--force-new-cluster').hideHelp())
    .addOption(new Option('--metrics-addr <host:port>').hideHelp())
    .hook('preSubcommand', (command, subcommand) => {
      // Commander would accept these flags after a subcommand too, where `--cacert` would leave TLS off.
      for (const option of command.options) {
        if (option.helpGroupHeading === pdServerFlagGroup && option.attributeName() in command.opts())
          subcommand.error(`error: unknown option '${option.long}'`)
      }
    })
    .action(runPd)
    .addCommand(pdMembersCommand())
    .addCommand(pdStatusCommand())
    .addCommand(pdResumeGcCommand())
    .addCommand(pdRemoveRecordCommand())
    .addCommand(pdForgetBackupCommand())
}

function runPd(flags: PdFlags, command: Command): Promise<void> {
  return runAndExit(async () => {
    const flagValues = Object.entries(configKeyByFlag).map(([flag, key]) => [
      key,
      flags[flag as keyof typeof configKeyByFlag],
    ])
    const engine = flags.memory ? { 'storage.engine': 'memory' } : {}
    const { parts, ...composition } = await loadPlugins(flags.plugin)
    if (Object.keys(parts).length > 0)
      throw pluginError(flags.plugin!.join(', '), 'a standalone PD takes schedulers and modules, but no parts')
    checkMetricsAddrFlag(flags)

    let checkUrls = (_: Config) => {}
    const { config, unknownKeys } = await nodeConfig({
      modules: composition.modules,
      file: flags.config,
      flags: { ...Object.fromEntries(flagValues), ...engine },
      translate(values) {
        for (const name of [...pdServerSettings, 'force-new-cluster']) {
          const value = command.getOptionValue(new Option(`--${name}`).attributeName())
          if (value !== undefined) values.set(name, value)
        }
        checkUrls = translatePdServerSettings(values)
      },
    })
    checkUrls(config)
    checkDataDirFlag(flags, config['storage.engine'])
    if (flags.configCheck) return printConfigCheck(unknownKeys)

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
  const members = memberEndpoints(pd.config).join(',')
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
