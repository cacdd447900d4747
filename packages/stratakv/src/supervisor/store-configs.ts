import { availableParallelism } from 'node:os'
import { format, isAbsolute, parse } from 'node:path'
import { GiB, MiB } from '@stratakv/core'
import { type Config, ConfigValueError } from '@stratakv/server'
import { formatSize, memoryBudgets, parseAddress } from '@stratakv/server/internal'
import { parseIntegerFlag } from '../flag-value.ts'

const auditFileKey = 'security.audit-log.filename' as keyof Config
const maxStoreCount = 100
/** With more stores, the default store ports would reach the default status ports. */
const maxAutoStoreCount = 20
/** The memory that is kept for the supervisor and PD. */
const supervisorBytes = MiB(256)

/** Parses `--stores`. `auto` is one store per core, if each gets at least 1 GiB of memory. @throws STRATAKV_FLAG_VALUE */
export function parseStoreCount(flag: string, config: Config, coreCount = availableParallelism()): number {
  if (flag !== 'auto') return parseIntegerFlag('--stores', flag, 1, maxStoreCount)
  const byMemory = Math.floor((memoryBudgets(config).limitBytes - supervisorBytes) / GiB(1))
  return Math.max(1, Math.min(coreCount, byMemory, maxAutoStoreCount))
}

export const storeName = (number: number) => `store-${number}`

export const storeDirectory = (directory: string, number: number) => `${directory}/${storeName(number)}`

export interface Machine {
  /** The value of the stores' `host` label. */
  readonly host: string
  /** The numbers of the stores that run, from 1. They include stores that are being removed. */
  readonly storeNumbers: readonly number[]
}

/**
 * Derives the configuration of each store from that of the machine: consecutive ports, separate files, and a share of
 * the memory, disk and snapshot bandwidth. `pd.endpoints` is left to the caller.
 *
 * @throws ConfigValueError if ports collide, or the memory is not enough
 */
export function storeConfigs(config: Config, { host, storeNumbers }: Machine): Config[] {
  const count = storeNumbers.length
  const share = (bytes: number) => Math.ceil(bytes / count)
  const { limitBytes } = memoryBudgets(config)
  const shared: Config = {
    ...config,
    'embedded-pd.join': [],
    'embedded-pd.peer-addr': '',
    'server.labels': { host, ...config['server.labels'] },
    'memory-usage-limit': share(limitBytes - supervisorBytes),
    'storage.block-cache.capacity': share(config['storage.block-cache.capacity']),
    'raftstore.capacity': share(config['raftstore.capacity']),
    'storage.stores-per-disk': config['storage.stores-per-disk'] * count,
    'raft-engine.purge-threshold': Math.max(
      share(config['raft-engine.purge-threshold']),
      Math.min(config['raft-engine.purge-threshold'], config['raft-engine.target-file-size']),
    ),
    'server.snap-max-write-bytes-per-sec': share(config['server.snap-max-write-bytes-per-sec']),
  }

  try {
    memoryBudgets(shared)
  } catch (cause) {
    if (!(cause instanceof ConfigValueError)) throw cause
    const expected = `enough for ${count} stores: ${formatSize(supervisorBytes)} for PD, plus ${count} times the minimum of one store (${cause.message})`
    throw new ConfigValueError('memory-usage-limit', formatSize(limitBytes), expected)
  }

  const configs = storeNumbers.map((number): Config => {
    const [logDirectory, logFile] = [config['raft-engine.dir'], config['log.file.filename']]
    const ownFile = (path: string) => {
      const { dir, name, ext } = parse(path)
      return format({ dir, name: `${name}-${storeName(number)}`, ext })
    }
    // A relative path is in the store's own directory already.
    const auditFile = String(config[auditFileKey] ?? '')
    return {
      ...shared,
      ...Object.fromEntries(addressKeys.map((key) => [key, offsetPort(config, key, number - 1)])),
      'storage.data-dir': storeDirectory(config['storage.data-dir'], number),
      'raft-engine.dir': logDirectory && storeDirectory(logDirectory, number),
      'log.file.filename': logFile && ownFile(logFile),
      ...(isAbsolute(auditFile) && { [auditFileKey]: ownFile(auditFile) }),
    }
  })

  checkPorts(config, configs)
  return configs
}

const addressKeys = [
  'server.addr',
  'server.advertise-addr',
  'server.status-addr',
  'server.advertise-status-addr',
] as const

const portOf = (address: string) => parseAddress(address)?.port ?? 0

function offsetPort(config: Config, key: (typeof addressKeys)[number], offset: number): string {
  const [address, port] = [config[key], portOf(config[key])]
  if (port + offset > 65_535) throw new ConfigValueError(key, address, `a port with ${offset} more ports after it`)
  return port === 0 ? address : address.replace(/\d+$/, `${port + offset}`)
}

function checkPorts(config: Config, stores: readonly Config[]): void {
  const used = new Set(config['pd.endpoints'].length > 0 ? [] : [portOf(config['embedded-pd.addr'])])
  for (const key of ['server.addr', 'server.status-addr'] as const) {
    for (const port of stores.map((store) => portOf(store[key]))) {
      const expected = `the first of ${stores.length} free ports, one per store, but port ${port} has another use`
      if (port !== 0 && used.has(port)) throw new ConfigValueError(key, config[key], expected)
      used.add(port)
    }
  }
}

export const advertisedPort = (config: Config) => portOf(config['server.advertise-addr'] || config['server.addr'])

/**
 * PD would reject a store that takes the old address of another, and advise removing that other store.
 * @throws ConfigValueError if the new ports overlap the old ones, but start elsewhere
 */
export function checkPortChange(config: Config, count: number, last: { port?: number; storeCount: number }): void {
  const port = advertisedPort(config)
  if (!port || !last.port || port === last.port || last.storeCount === 1) return
  if (port >= last.port + last.storeCount || port + count <= last.port) return
  const key = config['server.advertise-addr'] ? 'server.advertise-addr' : 'server.addr'
  const range = `${last.port} to ${last.port + last.storeCount - 1}`
  throw new ConfigValueError(
    key,
    config[key],
    `port ${last.port}, or ports that do not overlap the old ones (${range})`,
  )
}
