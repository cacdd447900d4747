import type { Clock, LogFields, LogFileOptions, Logger, LogLevel } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { loadPino } from '../commonjs.cjs'
import { createFdOutput, createRotatingOutput, type LogOutput } from './log-file.ts'
import { formatLogTime, formatTextLine } from './log-line.ts'

export interface LogOptions {
  readonly level: LogLevel
  /** TiKV's text lines, or TiKV's JSON with one object on each line. */
  readonly format: 'text' | 'json'
  /** A file descriptor, or a file that is rotated by size. */
  readonly output: { readonly fd: number } | LogFileOptions
}

const validLevel = is.oneOf('debug', 'info', 'warn', 'error', 'fatal')

/**
 * Creates a pino logger that writes TiKV's log formats, so that TiKV's log tools can parse them. Writes are
 * synchronous, so nothing is lost on exit. Lines that cannot be written, for example on a full disk, are dropped,
 * because logging must not stop the node.
 *
 * @throws LogFileError
 */
export function pinoLogger(deps: { readonly clock: Clock }, options: LogOptions): Logger {
  const { clock } = deps
  const output = 'fd' in options.output ? createFdOutput(options.output.fd) : createRotatingOutput(deps, options.output)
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

function textOutput(output: LogOutput): LogOutput {
  return {
    write(line) {
      const { level, time, component, message, ...fields } = JSON.parse(line)
      output.write(formatTextLine(time, level, component, message, fields))
    },
  }
}
