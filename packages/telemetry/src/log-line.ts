/**
 * TiKV's text log format, which its dashboards and collectors parse:
 *
 *     [2026/11/25 22:28:14.123 +00:00] [INFO] [server] ["shutting down"] [signal=SIGTERM]
 *
 * Time, level, component, message, fields. The component replaces TiKV's source location, because line numbers in
 * bundled JavaScript are not useful. A value is quoted as a JSON string if it contains a space, a control
 * character or one of `"=[]`.
 */

/** Formats one log line, with its newline. `fields` appear in insertion order. */
export function formatTextLine(
  time: string,
  level: string,
  component: string,
  message: string,
  fields: Readonly<Record<string, unknown>>,
): string {
  let line = `[${time}] [${level}] [${quoteIfNeeded(component)}] [${quoteIfNeeded(message)}]`
  for (const [name, value] of Object.entries(fields))
    line += ` [${quoteIfNeeded(name)}=${quoteIfNeeded(formatValue(value))}]`
  return `${line}\n`
}

/** Formats Unix milliseconds as `2026/11/25 22:28:14.123 +00:00`, in the local time zone. */
export function formatLogTime(unixMs: number): string {
  const date = new Date(unixMs)
  const offset = -date.getTimezoneOffset()
  // Shifting by the offset makes the UTC string show local time.
  const [day, time] = new Date(unixMs + offset * 60_000).toISOString().slice(0, -1).split('T')
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60]
  return `${day!.replaceAll('-', '/')} ${time} ${offset < 0 ? '-' : '+'}${twoDigits(hours)}:${twoDigits(minutes)}`
}

function twoDigits(count: number): string {
  return String(count).padStart(2, '0')
}

function formatValue(value: unknown): string {
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? String(value))
}

function quoteIfNeeded(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters must be quoted in a log line
  return text === '' || /[\u0000-\u0020"=[\]\u007f\u2028\u2029]/.test(text) ? JSON.stringify(text) : text
}
