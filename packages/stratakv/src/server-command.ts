import { type Config, configSchema, defineModule, type Module } from '@stratakv/server'
import type { ConfigKeyName } from '@stratakv/server/internal'
import { selectEngine } from '@stratakv/server/internal'
import { Command, Option } from 'commander'
import { addFaultFlags, type FaultFlags, parseFaultFlags, toFaultArguments } from './fault-flags.ts'
import { addFlagAliases, appendToList, checkDataDirFlag, checkMetricsAddrFlag, parseLabelsFlag } from './flag-value.ts'
import { nodeConfig } from './node-flags.ts'
import { loadPlugins, pluginError, pluginOption, withStrictMode } from './node-modules.ts'
import { runAndExit, runNode } from './run-node.ts'
import { lastStoreCount } from './supervisor/machine-directory.ts'
import { runMachine } from './supervisor/run-machine.ts'
import { parseStoreCount } from './supervisor/store-configs.ts'
import { exitWithSupervisor } from './supervisor/supervised-store.ts'
import { printConfigCheck } from './unused-keys.ts'

interface ServerFlags extends FaultFlags {
  readonly config?: string
  readonly plugin?: string[]
  readonly dataDir?: string
  readonly memory?: boolean
  readonly addr?: string
  readonly advertiseAddr?: string
  readonly pdAddr?: string
  readonly advertisePdAddr?: string
  readonly pdEndpoints?: string
  readonly join?: string
  readonly statusAddr?: string
  readonly advertiseStatusAddr?: string
  readonly capacity?: string
  readonly labels?: string
  readonly configCheck?: boolean
  readonly metricsAddr?: string
  readonly logLevel?: string
  readonly logFormat?: string
  readonly logFile?: string
  readonly stores?: string
  readonly strict?: boolean
  readonly supervised?: boolean
  readonly pdMemberId?: string
  readonly onlineConfig?: string
}

/** The configuration key that each flag sets. Flags override the configuration file. */
const configKeyByFlag: Record<
  Exclude<
    keyof ServerFlags,
    | keyof FaultFlags
    | 'strict'
    | 'config'
    | 'plugin'
    | 'memory'
    | 'pdEndpoints'
    | 'join'
    | 'labels'
    | 'configCheck'
    | 'metricsAddr'
    | 'stores'
    | 'supervised'
    | 'pdMemberId'
    | 'onlineConfig'
  >,
  ConfigKeyName
> = {
  dataDir: 'storage.data-dir',
  addr: 'server.addr',
  advertiseAddr: 'server.advertise-addr',
  pdAddr: 'embedded-pd.addr',
  advertisePdAddr: 'embedded-pd.advertise-addr',
  statusAddr: 'server.status-addr',
  advertiseStatusAddr: 'server.advertise-status-addr',
  capacity: 'raftstore.capacity',
  logLevel: 'log.level',
  logFormat: 'log.format',
  logFile: 'log.file.filename',
}

/** `stratakv server` runs one store, or several with `--stores`, until SIGINT or SIGTERM, with an embedded PD unless `--pd-endpoints` is given. */
export function serverCommand(): Command {
  const command = new Command('server')
    .description('Run a store, with an embedded PD (placement driver) or as part of an existing cluster.')
    .option(
      '-C, --config <file>',
      "TiKV's TOML configuration file, - for standard input; `stratakv config` prints such a file",
    )
    .option('--config-check', 'validate the configuration, list the keys that have no effect, and exit')
    .option('-s, --data-dir <dir>', 'data directory (default: ./stratakv-data)')
    .option('--memory', 'keep all data in memory; it is lost on exit')
    .option(
      '--stores <count|auto>',
      'run this many store processes, on consecutive ports, to use several cores; auto: one per core (default: as last time, else 1)',
    )
    .option('-A, --addr <host:port>', 'store listen address (default: 127.0.0.1:20160)')
    .option('--advertise-addr <host:port>', 'store address advertised to clients (default: --addr)')
    .option('--pd-addr <host:port>', 'listen address of the embedded PD (default: 127.0.0.1:2379)')
    .option('--advertise-pd-addr <host:port>', 'PD address advertised to clients (default: --pd-addr)')
    .option(
      '--pd-endpoints <host:port,...>',
      'join an existing cluster through these PD endpoints (`stratakv pd`, another node, or upstream PD); also --pd',
      appendToList,
    )
    .option(
      '--join <host:port,...>',
      'embedded PD addresses of all nodes that form the cluster, including this one; pass the same list to every node',
    )
    .option(
      '--status-addr <host:port>',
      'HTTP listen address for /status, /metrics and /config (default: 127.0.0.1:20180)',
    )
    .option('--advertise-status-addr <host:port>', 'status address advertised to PD (default: --status-addr)')
    .option('--capacity <size>', 'disk space that the store may use, such as 500GiB (default: the whole disk)')
    .option('--labels <name=value,...>', 'topology labels of the store, such as zone=a,host=b1', appendToList)
    .option('-L, --log-level <level>', 'debug, info, warn, error or fatal (default: info)')
    .option('--log-format <format>', 'text or json (default: text)')
    .option('-f, --log-file <file>', 'write the log to this file (default: standard error)')
    .addOption(pluginOption())
    .addOption(new Option('--metrics-addr <host:port>').hideHelp())
    .addOption(new Option('--supervised').hideHelp())
    .addOption(new Option('--pd-member-id <id>').hideHelp())
    .addOption(new Option('--online-config <file>').hideHelp())
    .addHelpText(
      'after',
      '\nExamples:\n  stratakv server                      a node that keeps its data in ./stratakv-data\n  stratakv server --memory             a node for tests\n  stratakv server --stores auto        a node that uses every core\n  stratakv server --addr 0.0.0.0:20160 --advertise-addr db1:20160 --pd-addr 0.0.0.0:2379 --advertise-pd-addr db1:2379\n  stratakv server --data-dir two --addr 127.0.0.1:20161 --status-addr 127.0.0.1:20181 --pd-endpoints 127.0.0.1:2379\n',
    )
    .action(runServer)

  // The other spellings that tikv-server accepts.
  addFlagAliases(command, {
    pd: 'pd-endpoints',
    'pd-endpoint': 'pd-endpoints',
    store: 'data-dir',
    label: 'labels',
    log: 'log-level',
  })
  // Hidden flags: a supervisor passes them to the stores that it starts with this command.
  return addFaultFlags(command.addOption(new Option('--strict').hideHelp()), true)
}

function runServer(flags: ServerFlags): Promise<void> {
  if (flags.supervised) exitWithSupervisor()
  return runAndExit(async () => {
    const flagValues = Object.entries(configKeyByFlag).map(([flag, key]) => [
      key,
      flags[flag as keyof typeof configKeyByFlag],
    ])
    const engine = flags.memory ? { 'storage.engine': 'memory' } : {}
    checkMetricsAddrFlag(flags)
    const lists = {
      'server.labels': flags.labels === undefined ? undefined : parseLabelsFlag(flags.labels),
      // TiUP checks a file with `--config-check --pd ""`.
      'pd.endpoints': flags.configCheck && flags.pdEndpoints === '' ? undefined : flags.pdEndpoints?.split(','),
      'embedded-pd.join': flags.join?.split(','),
    }

    const plugins = await loadPlugins(flags.plugin)
    const composition = { ...plugins, modules: withStrictMode(plugins.modules, flags.strict) }
    const checkedConfig = await nodeConfig({
      modules: composition.modules,
      file: flags.config,
      flags: { ...Object.fromEntries(flagValues), ...engine, ...lists },
    })

    // Online configuration changes are written back to the configuration file, which is impossible if it was read from
    // standard input.
    const configFile = flags.config === '-' ? flags.onlineConfig : flags.config
    const { config } = checkedConfig
    checkDataDirFlag(flags, config['storage.engine'])
    if (flags.configCheck && config['storage.engine'] === 'sqlite') await selectEngine(config, undefined)
    if (flags.configCheck) return printConfigCheck(checkedConfig.unknownKeys)

    const isMemory = config['storage.engine'] === 'memory'
    const [dataLocation, faults] = [isMemory ? 'in memory' : config['storage.data-dir'], parseFaultFlags(flags)]
    if (flags.supervised) {
      const current = { ...config, ...(configFile && (await readOnlineValues(composition.modules, configFile))) }
      // Schedulers run in the supervisor's PD.
      return runNode({
        checkedConfig: { config: current, unknownKeys: [] },
        composition: { ...composition, modules: [...composition.modules, ...machineMember(flags)], schedulers: [] },
        configFile,
        dataLocation,
        faults,
        isSupervised: true,
      })
    }

    const lastCount =
      flags.stores !== undefined || isMemory ? undefined : await lastStoreCount(config['storage.data-dir'])
    const storeCount = flags.stores === undefined ? lastCount : parseStoreCount(flags.stores, config)
    if (storeCount === undefined) return runNode({ checkedConfig, composition, configFile, dataLocation, faults })

    if (config['pd.endpoints'].length > 0 && composition.schedulers.length > 0)
      throw pluginError(flags.plugin!.join(', '), 'schedulers run inside PD: pass them to the PD nodes instead')
    const storeFlags = [
      ...(flags.plugin ?? []).flatMap((path) => ['--plugin', path]),
      ...(configFile === undefined ? [] : ['--online-config', configFile]),
      ...toFaultArguments(faults),
      ...(flags.strict ? ['--strict'] : []),
    ]
    await runMachine({ checkedConfig, composition, configFile, storeCount, storeFlags })
  })
}

/** Tells PD that a supervised store stops together with the PD member of its supervisor. */
function machineMember({ pdMemberId }: ServerFlags): Module[] {
  if (pdMemberId === undefined) return []
  const stats = { pdMemberId: Number(pdMemberId) }
  return [
    defineModule({
      name: 'machine-member',
      setup: (node) => void node.intercept({ storeStats: (next) => () => ({ ...next(), ...stats }) }),
    }),
  ]
}

/** The file's values of the keys that can change online. They may be newer than those that the supervisor has read. */
async function readOnlineValues(modules: readonly Module[], file: string): Promise<Partial<Config>> {
  const { keys } = configSchema(modules)
  const { config } = await nodeConfig({ modules, file, flags: {} })
  return Object.fromEntries(Object.entries(config).filter(([key]) => keys.get(key)?.isOnline))
}
