import { ConfigValueError } from './errors.ts'
import type { Config } from './keys.ts'
import { formatDuration, formatSize } from './quantities.ts'

const softLimitKey = 'storage.flow-control.soft-pending-compaction-bytes-limit'
const hardLimitKey = 'storage.flow-control.hard-pending-compaction-bytes-limit'

const apiVersionKey = 'storage.api-version'
const enableTtlKey = 'storage.enable-ttl'
const minBatchSizeKey = 'causal-ts.renew-batch-min-size'
const maxBatchSizeKey = 'causal-ts.renew-batch-max-size'

/** Returns the defaults that depend on other keys, for keys that were not set explicitly. */
export function dependentDefaults(config: Config): Partial<Config> {
  const version = config[apiVersionKey]
  return version !== 'auto' && config[enableTtlKey] === 'auto' ? { [enableTtlKey]: version === 2 } : {}
}

/** The timing of a PD member, with every `"auto"` resolved. */
export function pdMemberTiming(config: Config) {
  const { 'tick-interval': tick, 'election-interval': election, lease } = config
  const minElectionMs = tick === 'auto' ? 0 : 5 * tick
  const electionIntervalMs =
    election === 'auto' ? Math.max(config['raftstore.store-failure-timeout'], minElectionMs) : election
  return {
    tickIntervalMs: tick === 'auto' ? electionIntervalMs / 8 : tick,
    electionIntervalMs,
    leaseMs: lease === 'auto' ? electionIntervalMs : 1000 * lease,
  }
}

/** Checks keys whose values depend on each other. @param given the values before parsing @throws ConfigValueError */
export function checkRelatedKeys(config: Config, given: ReadonlyMap<string, unknown> = new Map()): void {
  const [wrongScheme, tls] = config['security.cert-path'] === '' ? ['https://', 'off'] : ['http://', 'on']
  for (const key of ['pd.endpoints', 'embedded-pd.join']) {
    const url = (given.get(key) as string[] | undefined)?.find((each) => each.startsWith(wrongScheme))
    if (url) throw new ConfigValueError(key, url, `no ${wrongScheme} URL while TLS (security.cert-path) is ${tls}`)
  }

  if (config['embedded-pd.peer-addr'] !== '' && config['embedded-pd.join'].length === 0)
    throw new ConfigValueError('embedded-pd.join', [], 'a list of members, because embedded-pd.peer-addr is set')
  const { tickIntervalMs, electionIntervalMs } = pdMemberTiming(config)
  if (electionIntervalMs < 5 * tickIntervalMs || electionIntervalMs > 3_600_000) {
    const expected = `from five times tick-interval, ${formatDuration(5 * tickIntervalMs)}, to 1h`
    throw new ConfigValueError('election-interval', formatDuration(electionIntervalMs), expected)
  }

  if (config[softLimitKey] > config[hardLimitKey]) {
    throw new ConfigValueError(
      softLimitKey,
      formatSize(config[softLimitKey]),
      `at most the value of ${hardLimitKey}, ${formatSize(config[hardLimitKey])}`,
    )
  }

  if (config[apiVersionKey] === 2 && !config[enableTtlKey]) {
    throw new ConfigValueError(
      enableTtlKey,
      false,
      `true or no value when ${apiVersionKey} = 2, because API V2 forces to enable TTL`,
    )
  }
  if (config[minBatchSizeKey] > config[maxBatchSizeKey]) {
    throw new ConfigValueError(
      minBatchSizeKey,
      config[minBatchSizeKey],
      `at most the value of ${maxBatchSizeKey}, ${config[maxBatchSizeKey]}`,
    )
  }

  if (config['embedded-pd.join'].length > 0 && config['pd.endpoints'].length > 0) {
    throw new ConfigValueError(
      'embedded-pd.join',
      config['embedded-pd.join'],
      'this key to be unset when pd.endpoints is set, because a node uses either an embedded or an external PD',
    )
  }
}
