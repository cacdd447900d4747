import { is } from './arguments.ts'

/** Fields that are logged with a message. `time`, `level` and `message` are reserved: the logger sets them. */
export type LogFields = Readonly<Record<string, unknown>> & {
  /** The subsystem that logs, such as `raftstore`, `pd` or `gc`. Default: `server`. */
  readonly component?: string
  readonly time?: never
  readonly level?: never
  readonly message?: never
}

/** The severity of a message. A {@link Logger} has no `fatal` method, so setting that level drops all messages. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'fatal'

/** All levels, from the least to the most severe. */
export const logLevels: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'fatal']

/** Receives the log messages of a node. */
export interface Logger {
  debug(message: string, fields?: LogFields): void
  info(message: string, fields?: LogFields): void
  warn(message: string, fields?: LogFields): void
  error(message: string, fields?: LogFields): void
  /** Drops subsequent messages below this level. If omitted, the level cannot be changed. */
  setLevel?(level: LogLevel): void
}

/** Run-time check for arguments of type {@link Logger}. */
export const loggerCheck = is.implementing('Logger', 'debug', 'info', 'warn', 'error')

/** Drops every message. It is the default logger of an embedded node. */
export function silentLogger(): Logger {
  return { debug() {}, info() {}, warn() {}, error() {} }
}

/** Returns a logger that adds `component` to each message that has none. */
export function withComponent(logger: Logger, component: string): Logger {
  const logAt = (level: Exclude<LogLevel, 'fatal'>) => (message: string, fields?: LogFields) =>
    logger[level](message, { component, ...fields })
  const levels = { debug: logAt('debug'), info: logAt('info'), warn: logAt('warn'), error: logAt('error') }
  return logger.setLevel === undefined ? levels : { ...levels, setLevel: logger.setLevel.bind(logger) }
}

/** The location and rotation of a log file. */
export interface LogFileOptions {
  /** The log file. Its directory is created if missing. */
  readonly path: string
  /** The file is rotated before it exceeds this size. 0 = no limit. */
  readonly maxSizeBytes: number
  /** Rotated log files are removed after this many days. 0 = never. */
  readonly maxDays: number
  /** Maximum number of rotated files. The oldest are deleted first. 0 = no limit. */
  readonly maxBackupCount: number
}
