import type { Clock, LogFields, LogFileOptions, Logger, LogLevel } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { loadPino } from '../commonjs.cjs'
import { createRotatingOutput } from './log-file.ts'
import { formatLogTime, formatTextLine } from './log-line.ts'
import { type LogOutput, QueuedOutput } from './log-output.ts'

export interface LogOptions {
  readonly level: LogLevel
  /** TiKV's text lines, or TiKV's JSON with one object on each line. */
  readonly format: 'text' | 'json'
  /** A file descriptor, or a file that is rotated by size. A pipe other than standard output or error must be non-blocking. */
  readonly output: { readonly fd: number } | LogFileOptions
}

const validLevel = is.oneOf('debug', 'info', 'warn', 'error', 'fatal')

/**
 * Creates a pino logger that writes TiKV's log formats, so that TiKV's log tools can parse them. Logging never
 * blocks. While the destination is stuck, the newest 1 MiB of lines wait. Older ones are dropped, as are those that a full
 * disk rejects, and a later line gives their number. Waiting lines are written when the process exits.
 * `flush` resolves when a file has all lines.
 *
 * @throws LogFileError
 */
export function pinoLogger(deps: { readonly clock: Clock }, options: LogOptions): Logger & { flush(): Promise<void> } {
  const { clock } = deps
  const outputDeps = { clock, onDropped: (count: number) => logAt('error')('log lines were dropped', { count }) }
  const output =
    'fd' in options.output
      ? new QueuedOutput(outputDeps, options.output)
      : createRotatingOutput(outputDeps, options.output)
  const log = loadPino()(
    {
      level: options.level,
      base: null,
      messageKey: 'message',
      formatters: { level: (label) => ({ level: label.toUpperCase() }) },
      timestamp: () => `,"time":"${formatLogTime(clock.unixMs())}"`,
    },
    options.format === 'json' ? output : textOutput(output),
  )
  const logAt = (level: LogLevel) => (message: string, fields?: LogFields) =>
    log[level](stringifyBigints({ component: 'server', ...fields }), message)
  return {
    debug: logAt('debug'),
    info: logAt('info'),
    warn: logAt('warn'),
    error: logAt('error'),
    flush: () => output.flush(),
    setLevel: (level) => {
      checkArgument('level', level, validLevel)
      log.level = level
    },
  }
}

/** Converts bigints, such as timestamps and cluster ids, to decimal strings, because JSON parsers would round them. */
function stringifyBigints(fields: LogFields): LogFields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, typeof value === 'bigint' ? value.toString() : value]),
  )
}

function textOutput(output: LogOutput): Pick<LogOutput, 'write'> {
  return {
    write(line) {
      const { level, time, component, message, ...fields } = JSON.parse(line)
      output.write(formatTextLine(time, level, component, message, fields))
    },
  }
}
