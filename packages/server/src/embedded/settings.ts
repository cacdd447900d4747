import { isDeepStrictEqual } from 'node:util'
import { KiB, MiB } from '@stratakv/core'
import { is } from '@stratakv/core/internal'
import type { ConfigSchema } from '../config/config-schema.ts'
import { ConfigValueError } from '../config/errors.ts'

/** The config keys that an application has set, by dotted name, in bytes and milliseconds. */
export type Settings = Readonly<Record<string, unknown>>

/** Defaults for a node that is small, often idle and may live for only a few seconds. */
export const embeddedDefaults: Settings = {
  // These two would write to the disk while the database is idle.
  'raftstore.disk-hang-timeout': 0,
  'resolved-ts.advance-ts-interval': 24 * 3600_000,
  'resolved-ts.enable': false,
  'raftstore.raft-log-compact-sync-interval': 100,
  'raft-engine.target-file-size': MiB(1),
  'raft-engine.purge-threshold': MiB(4),
  'raft-engine.enable-log-recycle': false,
}

/** An embedded database has no ports, log, other nodes, health checks or raw keys. Its location is an argument of `open`. */
const inapplicableKeys = [
  /^(pd|embedded-pd|security|dashboard|log)\./,
  /^server\.(advertise-)?(status-)?addr$/,
  /^storage\.(data-dir|ttl-check-poll-interval)$/,
  /^(raft-engine\.dir|gc\.blocked-threshold)$/,
]

/**
 * Accepts keys as dotted names or nested tables, and values as in a config file or in bytes and milliseconds.
 * @throws ConfigValueError
 */
export function parseSettings(schema: ConfigSchema, config: Settings, directory: string | undefined): Settings {
  const values = new Map<string, unknown>()
  const add = (key: string, value: unknown): void => {
    const definition = schema.keys.get(key)
    if (value === undefined) return
    if (definition === undefined && is.plainObject(value) === undefined)
      for (const [name, inner] of Object.entries(value as object)) add(`${key}.${name}`, inner)
    else if (inapplicableKeys.some((pattern) => pattern.test(key)))
      throw new ConfigValueError(key, '...', 'this key to be unset, because it does not apply to an embedded database')
    else if (values.has(key)) throw new ConfigValueError(key, value, 'this key to be set only once')
    else values.set(key, definition !== undefined && typeof value === 'string' ? definition.parse(key, value) : value)
  }
  for (const [key, value] of Object.entries(config)) add(key, value)
  if (values.get('storage.engine') === 'auto') values.delete('storage.engine')
  const engine = values.get('storage.engine')
  if (engine === 'memory' || (engine !== undefined && directory === undefined))
    throw new ConfigValueError(
      'storage.engine',
      engine,
      'this key to be unset for a database in memory, whose location is ":memory:"',
    )
  const completed: Settings = schema.complete({ ...embeddedDefaults, ...Object.fromEntries(values) })
  return Object.fromEntries([...values.keys()].map((key) => [key, completed[key]]))
}

/** Returns an error for the first of `settings` that differs from those with which the directory is open. */
export function findConflict(
  schema: ConfigSchema,
  settings: Settings,
  owner: { readonly pid: number; readonly settings: Settings },
): ConfigValueError | undefined {
  for (const [key, value] of Object.entries(settings)) {
    const definition = schema.keys.get(key)!
    const current = owner.settings[key] ?? embeddedDefaults[key] ?? definition.default
    if (isDeepStrictEqual(structuredClone(value), structuredClone(current))) continue
    const expected = `${JSON.stringify(definition.format(current))}, with which process ${owner.pid} has the directory open. To change it, close the database in all processes`
    return new ConfigValueError(key, definition.format(value), expected)
  }
  return undefined
}

/** The default of `storage.reserve-space`, which must leave room for data on a small disk. */
export function reserveBytesOf(capacityBytes: number): number {
  return Math.max(KiB(1), Math.min(MiB(64), Math.floor(capacityBytes / 3)))
}
