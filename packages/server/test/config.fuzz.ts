import { deepStrictEqual } from 'node:assert/strict'
import { assert } from '@stratakv/core/internal'
import { parseTarget } from '@stratakv/grpc/http-listener'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { parseAddress } from '../src/config/addresses.ts'
import { CompositionError } from '../src/config/composition-error.ts'
import { ConfigError } from '../src/config/config-error.ts'
import { type CheckedConfig, readToml } from '../src/config/config-schema.ts'
import { ConfigValueError, ConfigValuesError } from '../src/config/errors.ts'
import { formatDuration, formatSize, parseDuration, parseSize } from '../src/config/quantities.ts'
import { configSchema } from '../src/modules/default-modules.ts'

const schema = configSchema()
const bytes = (text: string) => new TextEncoder().encode(text)
const text = (input: Uint8Array) => new TextDecoder().decode(input)

/** A file that sets every key to its default, in tables or dotted. */
function wholeFile(dotted: boolean): string {
  const lines = [...schema.keys].map(([name, key]) => {
    const value = JSON.stringify((key.format as (value: unknown) => unknown)(key.default))
    const at = name.indexOf('.')
    return dotted ? `${name} = ${value}` : `[${name.slice(0, at)}]\n${name.slice(at + 1)} = ${value}`
  })
  return dotted ? lines.join('\n') : lines[0]!
}

export const configFileTarget: FuzzTarget<CheckedConfig> = {
  name: 'server/config-file',
  expectedErrors: [ConfigError, ConfigValueError, ConfigValuesError, CompositionError],
  maxInputBytes: 4096,
  seeds: () => [
    bytes(wholeFile(true)),
    bytes(wholeFile(false)),
    bytes('[server]\naddr = "0.0.0.0:1"\n[[x]]\na = [1, 2.5, 1979-05-27T07:32:00Z]\nb = { c = """q""", d = 0x1f }\n'),
    ...[...schema.keys.keys()].map((name) => bytes(`${name} = 1\n`)),
    ...['"1h30m"', '"1.5GiB"', '"127.0.0.1:80"', '"[::1]:80"', 'true', '-1', '1e9', "''"].map((value) =>
      bytes(`raftstore.raft-entry-max-size = ${value}\nserver.addr = ${value}\n`),
    ),
  ],
  decode: (input) => schema.check(readToml('config.toml', text(input))),
  check({ config }) {
    for (const [name, value] of Object.entries(config)) {
      if (typeof value === 'number') assert(Number.isFinite(value), `${name} is ${value}`)
    }
    // What `/config` shows is JSON, and has every key.
    deepStrictEqual(Object.keys(config), Object.keys(schema.complete()))
    JSON.stringify(schema.toTables(config))
  },
}

interface Quantities {
  readonly size: number | undefined
  readonly duration: number | undefined
}

export const quantitiesTarget: FuzzTarget<Quantities> = {
  name: 'server/quantities',
  expectedErrors: [],
  seeds: () => ['8MiB', '1.5 GB', '0', '17', '1d2h3m4.5s', '100ms', '9'.repeat(400).concat('s')].map(bytes),
  maxInputBytes: 600,
  decode: (input) => ({ size: parseSize(text(input)), duration: parseDuration(text(input)) }),
  check({ size, duration }) {
    if (size !== undefined) deepStrictEqual(parseSize(formatSize(size)), size)
    if (duration !== undefined) {
      assert(Number.isSafeInteger(duration), `a duration is ${duration} ms`)
      deepStrictEqual(parseDuration(formatDuration(duration)), duration)
    }
  },
}

export const addressTarget: FuzzTarget<unknown> = {
  name: 'server/addresses',
  expectedErrors: [],
  maxInputBytes: 300,
  seeds: () =>
    ['127.0.0.1:20160', '[::1]:2379', 'host.name:65535', '/pd/api/v1/stores?state=0', '//', '/a%2Fb'].map(bytes),
  decode: (input) => ({ address: parseAddress(text(input)), target: parseTarget(text(input))?.pathname }),
}
