import type { ConfigKeyName } from '@stratakv/server'
import { Command } from 'commander'
import { addFaultFlags, type FaultFlags, parseFaultFlags } from './fault-flags.ts'
import { checkDataDirFlag } from './flag-value.ts'
import { nodeConfig } from './node-flags.ts'
import { loadPlugins, pluginOption } from './node-modules.ts'
import { runAndExit, runNode } from './run-node.ts'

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
  readonly logLevel?: string
  readonly logFormat?: string
  readonly logFile?: string
}

/** The configuration key that each flag sets. Flags override the configuration file. */
const configKeyByFlag: Record<
  Exclude<keyof ServerFlags, keyof FaultFlags | 'config' | 'plugin' | 'memory' | 'pdEndpoints' | 'join'>,
  ConfigKeyName
> = {
  dataDir: 'storage.data-dir',
  addr: 'server.addr',
  advertiseAddr: 'server.advertise-addr',
  pdAddr: 'embedded-pd.addr',
  advertisePdAddr: 'embedded-pd.advertise-addr',
  statusAddr: 'server.status-addr',
  logLevel: 'log.level',
  logFormat: 'log.format',
  logFile: 'log.file.filename',
}

/** `stratakv server` runs one store until SIGINT or SIGTERM, with an embedded PD unless `--pd-endpoints` is given. */
export function serverCommand(): Command {
  const command = new Command('server')
    .description('Run a store, with an embedded PD (placement driver) or as part of an existing cluster.')
    .option(
      '-C, --config <file>',
      "TiKV's TOML configuration file, - for standard input; `stratakv config` prints such a file",
    )
    .option('-s, --data-dir <dir>', 'data directory (default: ./stratakv-data)')
    .option('--memory', 'keep all data in memory; it is lost on exit')
    .option('-A, --addr <host:port>', 'store listen address (default: 127.0.0.1:20160)')
    .option('--advertise-addr <host:port>', 'store address advertised to clients (default: --addr)')
    .option('--pd-addr <host:port>', 'listen address of the embedded PD (default: 127.0.0.1:2379)')
    .option('--advertise-pd-addr <host:port>', 'PD address advertised to clients (default: --pd-addr)')
    .option(
      '--pd-endpoints <host:port,...>',
      'join an existing cluster through these PD endpoints (`stratakv pd`, another node, or upstream PD)',
    )
    .option(
      '--join <host:port,...>',
      'embedded PD addresses of all nodes that form the cluster, including this one; pass the same list to every node',
    )
    .option(
      '--status-addr <host:port>',
      'HTTP listen address for /status, /metrics and /config (default: 127.0.0.1:20180)',
    )
    .option('-L, --log-level <level>', 'debug, info, warn, error or fatal (default: info)')
    .option('--log-format <format>', 'text or json (default: text)')
    .option('-f, --log-file <file>', 'write the log to this file (default: standard error)')
    .addOption(pluginOption())
    .addHelpText(
      'after',
      '\nExamples:\n  stratakv server                      a node that keeps its data in ./stratakv-data\n  stratakv server --memory             a node for tests\n  stratakv server --addr 0.0.0.0:20160 --advertise-addr db1:20160 --pd-addr 0.0.0.0:2379 --advertise-pd-addr db1:2379\n  stratakv server --data-dir two --addr 127.0.0.1:20161 --status-addr 127.0.0.1:20181 --pd-endpoints 127.0.0.1:2379\n',
    )
    .action(runServer)
  // Hidden flags: the playground passes them to the stores that it starts with this command.
  return addFaultFlags(command, true)
}

function runServer(flags: ServerFlags): Promise<void> {
  return runAndExit(async () => {
    const flagValues = Object.entries(configKeyByFlag).map(([flag, key]) => [
      key,
      flags[flag as keyof typeof configKeyByFlag],
    ])
    const engine = flags.memory ? { 'storage.engine': 'memory' } : {}
    const pd = {
      'pd.endpoints': flags.pdEndpoints?.split(','),
      'embedded-pd.join': flags.join?.split(','),
    }
    const composition = await loadPlugins(flags.plugin)
    const checkedConfig = nodeConfig({
      modules: composition.modules,
      file: flags.config,
      flags: { ...Object.fromEntries(flagValues), ...engine, ...pd },
    })
    // Online configuration changes are written back to the configuration file, which is impossible if it was read from
    // standard input.
    const configFile = flags.config === '-' ? undefined : flags.config
    const { config } = checkedConfig
    checkDataDirFlag(flags.dataDir, config['storage.engine'])
    const dataLocation = config['storage.engine'] === 'memory' ? 'in memory' : config['storage.data-dir']
    await runNode({ checkedConfig, composition, configFile, dataLocation, faults: parseFaultFlags(flags) })
  })
}
