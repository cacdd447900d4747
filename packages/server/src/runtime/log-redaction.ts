import type { LogFields, Logger } from '@stratakv/core'

/** Errors show bytes as a list of numbers, as Rust's `Debug` does, or in uppercase hex. */
const byteListPattern = /\[\d+(, \d+)*\]/g
/** Hex cannot be told from a decimal number, so a number is kept only after a word that says what it is. */
const hexPattern =
  /(?<=^|[\s"[{(])(?<!\b(?:region|store|peer|index|term|offset|version|ts|ttl|safe point):? |TimeStamp\()(?:[\dA-F]{2})+(?![\w.-]|:\d)/g

/** Replaces the keys and values in the text of an error with `?`, as TiKV's `security.redact-info-log` does. */
export function redactKeys(text: string): string {
  return text.replace(byteListPattern, '?').replace(hexPattern, '?')
}

/** Wraps a logger so that it redacts the fields `error` and `reason`. A node logs user data in no other field. */
export function redactingLogger(logger: Logger): Logger {
  const redact = (fields: LogFields) =>
    Object.fromEntries(
      Object.entries(fields).map(([name, value]) => [
        name,
        (name === 'error' || name === 'reason') && value !== undefined ? redactKeys(String(value)) : value,
      ]),
    )
  const logAt = (level: 'debug' | 'info' | 'warn' | 'error') => (message: string, fields?: LogFields) =>
    logger[level](message, fields && redact(fields))
  return {
    debug: logAt('debug'),
    info: logAt('info'),
    warn: logAt('warn'),
    error: logAt('error'),
    ...(logger.setLevel && { setLevel: logger.setLevel.bind(logger) }),
  }
}
