import { MiB } from '@stratakv/core'
import { type CheckedConfig, ConfigValueError, configSchema } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { readToml } from '../src/config/config-schema.ts'
import { pdMemberTiming } from '../src/config/related-keys.ts'

const schema = configSchema()
const check = (key: string, value: unknown): CheckedConfig => schema.check(new Map([[key, value]]))

/** One key of each type, with the values that it accepts (file form, parsed form) and rejects. */
const kinds: Record<
  string,
  { key: string; accepts: readonly [given: unknown, inside: unknown][]; rejects: readonly unknown[] }
> = {
  'a path': {
    key: 'storage.data-dir',
    accepts: [['/var/lib/x', '/var/lib/x']],
    rejects: ['', 5, true, ['a']],
  },
  'a version': {
    key: 'server.advertise-version',
    accepts: ['6.1.0', '6.2.0-alpha', '7.0.1', '10.5.12-rc.1'].map((version) => [version, version]),
    rejects: ['', '6.2', 'v6.2.0', '6.02.0', '6.0.9', '5.4.0', '6.2.0 ', 6.2],
  },
  'a path that may be empty': {
    key: 'log.file.filename',
    accepts: [
      ['', ''],
      ['/var/log/tikv.log', '/var/log/tikv.log'],
    ],
    rejects: [5, true, ['a']],
  },
  'a limit that may be auto': {
    key: 'schedule.leader-schedule-limit',
    accepts: [
      ['auto', 'auto'],
      [4, 4],
      [0, 0],
    ],
    rejects: [-1, 1.5, 'none', true],
  },
  'an address': {
    key: 'server.addr',
    accepts: [
      ['0.0.0.0:0', '0.0.0.0:0'],
      ['db1.example:65535', 'db1.example:65535'],
      ['[::1]:20160', '[::1]:20160'],
    ],
    rejects: ['', 'localhost', ':1', '1.2.3.4:65536', 'http://a:1', '::1:20160', 'a b:1', 20160],
  },
  'an address that may be empty': {
    key: 'server.status-addr',
    accepts: [['', '']],
    rejects: ['nowhere', 0, false],
  },
  'a string enum': {
    key: 'log.level',
    accepts: [['debug', 'debug']],
    rejects: ['DEBUG', 'trace', '', 1],
  },
  'a numeric enum': {
    key: 'storage.api-version',
    accepts: [['auto', 'auto']],
    rejects: [3, '1', 0],
  },
  'an integer': {
    key: 'server.grpc-concurrent-stream',
    accepts: [
      [1, 1],
      [65_535, 65_535],
    ],
    rejects: [0, 65_536, 1.5, Number.NaN, '1024', true],
  },
  'a switch': {
    key: 'gc.enable',
    accepts: [
      [true, true],
      [false, false],
    ],
    rejects: ['true', 1, ''],
  },
  'a fraction': {
    key: 'schedule.low-space-ratio',
    accepts: [
      [0, 0],
      [0.8, 0.8],
      [1, 1],
    ],
    rejects: [-0.1, 1.1, Number.NaN, '0.8'],
  },
  'a number': {
    key: 'schedule.tolerant-size-ratio',
    accepts: [[2.5, 2.5]],
    rejects: [-1, Number.NaN, '2.5'],
  },
  'a string': {
    key: 'replication.isolation-level',
    accepts: [['', '']],
    rejects: [1, ['zone']],
  },
  'a list of addresses': {
    key: 'pd.endpoints',
    accepts: [
      [[], []],
      [
        ['pd1:2379', '[::1]:2379'],
        ['pd1:2379', '[::1]:2379'],
      ],
      [
        ['http://pd1:2379', 'http://[::1]:2379/'],
        ['pd1:2379', '[::1]:2379'],
      ],
    ],
    rejects: ['pd1:2379', [1], ['pd1'], ['https://pd1:2379'], ['tcp://pd1:2379'], ['http://pd1:2379/path']],
  },
  'a list of names': {
    key: 'security.cert-allowed-cn',
    accepts: [
      [[], []],
      [
        ['tidb', 'backup'],
        ['tidb', 'backup'],
      ],
    ],
    rejects: ['tidb', [''], [1], {}, true],
  },
  'a list of host names': {
    key: 'dashboard.host-names',
    accepts: [
      [[], []],
      [
        ['tikv.example.com', 'db1'],
        ['tikv.example.com', 'db1'],
      ],
    ],
    rejects: ['db1', ['db1:20180'], ['http://db1'], ['DB1'], [''], [1]],
  },
  'a secret': {
    key: 'dashboard.token',
    accepts: [
      ['', ''],
      ['0123456789-abcde', '0123456789-abcde'],
    ],
    rejects: ['0123456789-abcd', '0123456789 abcdef', 1_234_567_890_123_456],
  },
  labels: {
    key: 'server.labels',
    accepts: [
      [{}, {}],
      [
        { zone: 'a', 'topology.kubernetes.io/zone': 'eu-1_b' },
        { zone: 'a', 'topology.kubernetes.io/zone': 'eu-1_b' },
      ],
    ],
    rejects: [['zone'], 'zone=a', { zone: 1 }, { zone: '' }, { zone: 'a b' }, { '-zone': 'a' }],
  },
  'a size': {
    key: 'raftstore.raft-entry-max-size',
    accepts: [
      ['8MiB', 8 * 1024 ** 2],
      ['8MB', 8 * 1024 ** 2],
      [' 1.5 KiB ', 1536],
      ['2048', 2048],
      [4096, 4096],
    ],
    rejects: ['1B', '65MiB', '-8MiB', '8 miles', '', 'MiB', 1e30, 2000.5, true],
  },
  'a duration': {
    key: 'raftstore.pd-heartbeat-tick-interval',
    accepts: [
      ['1s', 1000],
      ['1h30m', 5_400_000],
      ['1m500ms', 60_500],
      ['1.5s', 1500],
      ['2d', 172_800_000],
    ],
    rejects: ['999ms', '', '5', 5000, '-1s', '1 minute', '30m1h'],
  },
  'a duration that may be a number of milliseconds': {
    key: 'pessimistic-txn.wait-for-lock-timeout',
    accepts: [
      ['1s', 1000],
      [50, 50],
    ],
    rejects: [0, -5, 1.5, '0s', '50', true],
  },
}

describe('configuration values', () => {
  for (const [kind, { key, accepts, rejects }] of Object.entries(kinds)) {
    for (const [given, inside] of accepts) {
      it(`${kind} accepts ${JSON.stringify(given)}`, () => {
        expect(check(key, given)).toEqual({ config: { ...schema.complete(), [key]: inside }, unknownKeys: [] })
      })
    }
    for (const given of rejects) {
      it(`${kind} rejects ${typeof given} ${JSON.stringify(given)}, naming key, value and the expected values`, () => {
        const rejection = (() => {
          try {
            check(key, given)
          } catch (error) {
            return error
          }
          return undefined
        })()
        expect(rejection).toBeInstanceOf(ConfigValueError)
        const { message, key: named, got, expected } = rejection as ConfigValueError
        expect(named).toBe(key)
        expect(message).toBe(`invalid value ${got} for configuration key ${key}: expected ${expected}`)
        expect(expected).not.toBe('')
      })
    }
  }

  it('are redacted in errors if they are secrets', () => {
    expect(() => check('dashboard.token', 'not-long-enough')).toThrow(/^(?!.*not-long-enough)/s)
  })

  it('are covered above for every type of key', () => {
    // All types share one `parse` function, so they are told apart by how their errors describe the allowed values.
    const typeOf = (key: string) => {
      try {
        check(key, null)
      } catch (error) {
        return (error as ConfigValueError).expected
          .replace(/^(".*|[0-9].*)/, 'a choice')
          .split(/,? /, 2)
          .join(' ')
      }
      return expect.unreachable(`${key} accepts null`)
    }
    const seen = new Set(Object.values(kinds).map(({ key }) => typeOf(key)))
    expect([...schema.keys.keys()].filter((key) => !seen.has(typeOf(key)))).toEqual([])
  })

  it('round-trip through format and parse for every key', () => {
    for (const [name, key] of schema.keys) {
      const shown = (key.format as (value: unknown) => unknown)(key.default)
      expect(key.parse(name, shown), name).toStrictEqual(key.default)
    }
  })

  it('are validated when set programmatically', () => {
    expect(schema.complete({ 'storage.reserve-space': 5 })).toEqual({
      ...schema.complete(),
      'storage.reserve-space': 5,
    })
    expect(() => schema.complete({ 'server.addr': 'nonsense' })).toThrow(ConfigValueError)
    expect(() => schema.complete({ 'server.advertise-addr': '10.0.0.1.5:20160' })).toThrow(ConfigValueError)
    expect(() => schema.complete({ 'pd.endpoints': ['10.0.0.256:2379'] })).toThrow(ConfigValueError)
    expect(() => schema.complete({ 'raftstore.raft-entry-max-size': 1.5 })).toThrow(/raftstore.raft-entry-max-size/)
    expect(() => schema.complete({ 'raftstore.pd-heartbeat-tick-interval': 1000.5 })).toThrow(/milliseconds/)
    expect(() => schema.complete({ 'server.address': '127.0.0.1:0' })).toThrow(/did you mean server\.addr\?/)
    expect(schema.complete({ 'storage.data-dir': undefined } as never)).toEqual(schema.complete())
  })

  it('are all reported together when several are invalid', () => {
    const values = new Map([
      ['storage.engine', 'stone'],
      ['server.addr', 'nonsense'],
    ])
    expect(() => schema.check(values)).toThrow(/storage\.engine: expected .*\n.*server\.addr: expected/)
  })
})

describe('unknown keys', () => {
  it('are reported with the nearest known key, and do not stop the start', () => {
    const { config, unknownKeys } = check('storage.reserve-spac', '1GiB')
    expect(config).toEqual(schema.complete())
    expect(unknownKeys).toEqual([{ key: 'storage.reserve-spac', nearest: 'storage.reserve-space' }])
    expect(check('coprocessor.approximate-bucket-nothing', '96MiB').unknownKeys[0]!.nearest).toBeUndefined()
  })

  it('from older TiKV versions are ignored', () => {
    expect(check('pessimistic-txn.enabled', false)).toEqual({ config: schema.complete(), unknownKeys: [] })
  })

  it('may be named like an Object.prototype property', () => {
    for (const key of ['constructor', 'toString', '__proto__', 'hasOwnProperty']) {
      expect(check(key, 1).unknownKeys.map((unknown) => unknown.key)).toEqual([key])
    }
  })
})

describe('storage.api-version', () => {
  const read = (toml: string) => schema.check(readToml('node.toml', `[storage]\n${toml}`)).config

  it('2 implies TTL, which cannot be disabled', () => {
    expect(read('api-version = 2')['storage.enable-ttl']).toBe(true)
    expect(read('api-version = 2\nenable-ttl = true')['storage.enable-ttl']).toBe(true)
    expect(read('api-version = 1')['storage.enable-ttl']).toBe(false)
    expect(schema.complete({ 'storage.api-version': 2 })['storage.enable-ttl']).toBe(true)
    expect(() => read('api-version = 2\nenable-ttl = false')).toThrow(
      'invalid value false for configuration key storage.enable-ttl: expected true or no value when storage.api-version = 2, because API V2 forces to enable TTL',
    )
  })

  it('2 requires a minimum timestamp batch size no larger than the maximum', () => {
    const values = new Map([
      ['causal-ts.renew-batch-min-size', 200],
      ['causal-ts.renew-batch-max-size', 100],
    ])
    expect(() => schema.check(values)).toThrow('causal-ts.renew-batch-min-size: expected at most')
  })
})

describe('the TOML file', () => {
  it('yields dotted keys for tables, dotted tables and dotted names alike', () => {
    const source = `
log.level = "warn"
[storage]
reserve-space = "1GiB"
block-cache.capacity = "1MiB"
[storage.unknown-table]
deep = 1
`
    const { config, unknownKeys } = schema.check(readToml('node.toml', source))
    expect(config['log.level']).toBe('warn')
    expect(config['storage.reserve-space']).toBe(1024 ** 3)
    expect(config['storage.block-cache.capacity']).toBe(MiB(1))
    expect(unknownKeys.map(({ key }) => key)).toEqual(['storage.unknown-table.deep'])
  })

  it('is rejected with file, line and column on a syntax error', () => {
    const rejection = (() => {
      try {
        readToml('/etc/node.toml', '[storage]\nreserve-space = \n')
      } catch (error) {
        return error
      }
      return undefined
    })()
    expect(rejection).toHaveProperty('code', 'SERVER_CONFIG_FILE')
    expect(String(rejection)).toMatch(/\/etc\/node\.toml: line 2, column \d+/)
  })

  it('is rejected when a key is duplicated', () => {
    expect(() => readToml('node.toml', 'a = 1\na = 2')).toThrow(/line 2/)
  })

  it('is rejected when a value is a table', () => {
    expect(() => schema.check(readToml('node.toml', '[server.addr]\nhost = "a"'))).toThrow(/server\.addr: expected/)
  })

  it('may be empty', () => {
    expect(schema.check(readToml('node.toml', ''))).toEqual({ config: schema.complete(), unknownKeys: [] })
  })
})

describe('the formatted config', () => {
  it('is nested and formatted as in the file, and round-trips', () => {
    const { config } = check('storage.reserve-space', '1536KiB')
    const shown = schema.toTables(config)
    expect(shown).toMatchObject({
      storage: { 'api-version': 'auto', 'reserve-space': '1536KiB' },
      log: { level: 'info' },
    })
    const flat = new Map<string, unknown>()
    const flatten = (table: object, prefix: string) => {
      for (const [name, value] of Object.entries(table)) {
        if (typeof value === 'object') flatten(value as object, `${prefix}${name}.`)
        else flat.set(prefix + name, value)
      }
    }
    flatten(shown, '')
    expect(schema.check(flat)).toEqual({ config, unknownKeys: [] })
  })

  it('has a line for every key', () => {
    const keys = schema.describe()
    expect(keys.map(({ key }) => key)).toEqual([...schema.keys.keys()])
    for (const { key, doc } of keys) expect(doc, key).toMatch(/^[A-Z].*\.$/s)
  })
})

it.each([
  [{}, { tickIntervalMs: 250, electionIntervalMs: 2000, leaseMs: 2000 }],
  [{ 'raftstore.store-failure-timeout': 8000 }, { tickIntervalMs: 1000, electionIntervalMs: 8000, leaseMs: 8000 }],
  // An election takes at least five ticks.
  [{ 'tick-interval': 500 }, { tickIntervalMs: 500, electionIntervalMs: 2500, leaseMs: 2500 }],
  [
    { 'election-interval': 1000, lease: 3 },
    { tickIntervalMs: 125, electionIntervalMs: 1000, leaseMs: 3000 },
  ],
])("PD's timing follows the store failure timeout unless it is set: %o", (values, expected) => {
  expect(pdMemberTiming(schema.complete(values))).toEqual(expected)
})
