import { type PdConfig, type PdOption, pdOptions } from '@stratakv/pd-server'
import { ConfigValueError } from './errors.ts'
import type { ConfigKey } from './key-types.ts'
import { formatDuration } from './quantities.ts'

type Options = typeof pdOptions

const leaderLimitOption = pdOptions.leaderScheduleLimit

/**
 * Defaults to `auto` instead of PD's 4, so that the default can be distinguished from an explicit value:
 * `leader-balance = "adaptive"` applies a limit only if the user has set one.
 */
const leaderScheduleLimit: ConfigKey<number | 'auto'> = {
  default: 'auto',
  doc: `${leaderLimitOption.doc} "auto" = as many as the stores can handle, or ${leaderLimitOption.default} with leader-balance = "tikv-6.1".`,
  parse: (key, value) => (value === 'auto' ? value : toConfigKey(leaderLimitOption).parse(key, value)),
  format: (value) => value,
}

/** Config keys of the embedded PD. Names, sections and defaults match PD's config file. */
export const pdKeys = {
  ...(Object.fromEntries(
    Object.values(pdOptions).map((option) => [option.key, toConfigKey(option as PdOption<unknown>)]),
  ) as unknown as { readonly [Name in keyof Options as Options[Name]['key']]: ConfigKey<PdConfig[Name]> }),
  [leaderLimitOption.key]: leaderScheduleLimit,
}

function toConfigKey<T>(option: PdOption<T>): ConfigKey<T> {
  return {
    default: option.default,
    doc: option.isIgnored ? `Accepted for compatibility with PD; has no effect. ${option.doc}` : option.doc,
    parse(key, value) {
      const parsed = option.parse(value)
      if (parsed === undefined) throw new ConfigValueError(key, value, option.expected)
      return parsed
    },
    format: (value) => (option.type === 'duration' ? formatDuration(value as number) : value),
  }
}
