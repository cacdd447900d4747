import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FaultOptions } from '@stratakv/fault-injection'
import { Command } from 'commander'
import { addFaultFlags, type FaultFlags, parseFaultFlags } from './fault-flags.ts'
import { flagValueError, parseIntegerFlag } from './flag-value.ts'
import { type ConfigValues, nodeConfig } from './node-flags.ts'
import { standardModules } from './node-modules.ts'
import { runCluster } from './run-cluster.ts'
import { runNode, withErrorReporting } from './run-node.ts'

interface PlaygroundFlags extends FaultFlags {
  readonly stores: string
  readonly dir?: string
  readonly memory?: boolean
  readonly processes?: boolean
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
    .option('--memory', 'keep all data in memory')
    .option(
      '--base-port <port>',
      'PD port; each store uses the next two ports for gRPC and status; 0 picks free ports ' +
        '(default: PD 2379, gRPC from 20160, status from 20180)',
    )
    .option('-C, --config <file>', "TiKV's TOML configuration file; flags take precedence")
    .option('-L, --log-level <level>', 'debug, info, warn or error (default: warn)')
    .addHelpText(
      'after',
      '\nExamples:\n  stratakv playground --memory                          one in-memory node\n' +
        '  stratakv playground --stores 3                        a cluster of three stores in this process\n' +
        '  stratakv playground --stores 3 --processes            three stores in separate processes\n' +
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
    const faults = parseFaultFlags(flags)
    const isCluster = storeCount > 1 || flags.processes === true
    const runSingleNode = (storageConfig: ConfigValues, dataLocation: string) =>
      runNode({
        checkedConfig: nodeConfig({
          modules: standardModules(),
          defaults: { 'log.level': 'warn' },
          file: flags.config,
          flags: { 'log.level': flags.logLevel, ...addressConfig(flags.basePort, 1), ...storageConfig },
        }),
        composition: { parts: {}, schedulers: [], modules: standardModules() },
        dataLocation,
        faults,
      })
    const run = isCluster ? createClusterRunner(flags, storeCount, faults) : runSingleNode
    if (flags.memory) return run({ 'storage.engine': 'memory' }, 'in memory')
    if (flags.dir !== undefined) return run({ 'storage.data-dir': flags.dir }, flags.dir)
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-playground-'))
    try {
      await run({ 'storage.data-dir': directory }, `${directory}, removed on exit`)
    } finally {
      await rm(directory, { recursive: true, force: true })
    }
  })
}

/**
 * Returns a function that runs a cluster. The data directories of its stores are subdirectories of the configured
 * `storage.data-dir`.
 */
function createClusterRunner(flags: PlaygroundFlags, storeCount: number, faults: FaultOptions | undefined) {
  return (storageConfig: ConfigValues, dataLocation: string): Promise<void> => {
    const checkedConfig = nodeConfig({
      modules: standardModules(),
      defaults: { 'log.level': 'warn', ...fastTickDefaults },
      file: flags.config,
      flags: { 'log.level': flags.logLevel, ...addressConfig(flags.basePort, storeCount), ...storageConfig },
    })
    const directory = checkedConfig.config['storage.data-dir']
    const stores = Array.from({ length: storeCount }, (_, index) => ({
      address: storeAddress(flags.basePort, index, 1, 20160),
      statusAddress: storeAddress(flags.basePort, index, 2, 20180),
      dataDir: `${directory}/store-${index + 1}`,
    }))
    const useProcesses = flags.processes === true
    return runCluster({ checkedConfig, stores, pdDirectory: `${directory}/pd`, dataLocation, useProcesses, faults })
  }
}

/**
 * Returns the gRPC address (`offset` 1) or status address (`offset` 2) of the store with the zero-based `index`.
 * `--base-port` is PD's port, and each store uses the next two ports.
 */
function storeAddress(basePort: string | undefined, index: number, offset: 1 | 2, defaultPort: number): string {
  const base = basePort === undefined ? undefined : Number(basePort)
  return `127.0.0.1:${base === undefined ? defaultPort + index : base === 0 ? 0 : base + 2 * index + offset}`
}

function addressConfig(basePort: string | undefined, storeCount: number): ConfigValues {
  if (basePort === undefined) return {}
  const base = parseIntegerFlag('--base-port', basePort, 0, maxPort - 2 * storeCount)
  return {
    'embedded-pd.addr': `127.0.0.1:${base}`,
    'server.addr': storeAddress(basePort, 0, 1, 20160),
    'server.status-addr': storeAddress(basePort, 0, 2, 20180),
  }
}
