import { ConfigValueError } from './errors.ts'
import type { Config, ConfigKeyName } from './keys.ts'
import { formatSize } from './quantities.ts'

const soft = 'storage.flow-control.soft-pending-compaction-bytes-limit'
const hard = 'storage.flow-control.hard-pending-compaction-bytes-limit'

const apiVersion = 'storage.api-version'
const ttl = 'storage.enable-ttl'
const minBatch = 'causal-ts.renew-batch-min-size'
const maxBatch = 'causal-ts.renew-batch-max-size'

/** Returns the defaults that depend on other keys, for keys that were not set explicitly. */
export function dependentDefaults(config: Config, isSet: (key: ConfigKeyName) => boolean): Partial<Config> {
  return config[apiVersion] === 2 && !isSet(ttl) ? { [ttl]: true } : {}
}

/** Checks keys whose values depend on each other. @throws ConfigValueError */
export function checkRelatedKeys(config: Config): void {
  if (config[soft] > config[hard]) {
    throw new ConfigValueError(
      soft,
      formatSize(config[soft]),
      `at most the value of ${hard}, ${formatSize(config[hard])}`,
    )
  }
  if (config[apiVersion] === 2 && !config[ttl]) {
    throw new ConfigValueError(
      ttl,
      false,
      `true or no value when ${apiVersion} = 2, because API V2 forces to enable TTL`,
    )
  }
  if (config[minBatch] > config[maxBatch]) {
    throw new ConfigValueError(minBatch, config[minBatch], `at most the value of ${maxBatch}, ${config[maxBatch]}`)
  }
  if (config['embedded-pd.join'].length > 0 && config['pd.endpoints'].length > 0) {
    throw new ConfigValueError(
      'embedded-pd.join',
      config['embedded-pd.join'],
      'no value when pd.endpoints is set, because a node uses either an embedded or an external PD',
    )
  }
}
