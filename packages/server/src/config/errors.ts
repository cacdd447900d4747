import { StrataError } from '@stratakv/core'
import { formatValueForError } from '@stratakv/core/internal'
import { ConfigError } from './config-error.ts'

/** A config value is invalid. The node does not start. */
export class ConfigValueError extends StrataError {
  readonly code = 'SERVER_CONFIG_VALUE'
  /** The dotted key, such as `storage.api-version`. */
  readonly key: string
  /** The invalid value, as JSON. */
  readonly got: string
  /** Description of the values that the key allows. */
  readonly expected: string
  constructor(key: string, got: unknown, expected: string) {
    const shown = formatValueForError(got)
    super(`invalid value ${shown} for configuration key ${key}: expected ${expected}`)
    this.key = key
    this.got = shown
    this.expected = expected
  }
}

/** Several config values are invalid. The message lists all of them, so they can be fixed together. */
export class ConfigValuesError extends StrataError {
  readonly code = 'SERVER_CONFIG_VALUES'
  readonly errors: readonly ConfigValueError[]
  constructor(errors: readonly ConfigValueError[]) {
    super(errors.map(({ message }) => message).join('\n       '))
    this.errors = errors
  }
}

export function configFileError(path: string, detail: string, options?: ErrorOptions): ConfigError {
  return new ConfigError('SERVER_CONFIG_FILE', `configuration file ${path}: ${detail}`, options)
}
