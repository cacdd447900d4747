/** Formats a duration: `85 ms`, `3.2 s`, `4 min`. */
export function formatDuration(ms: number): string {
  if (ms < 999.5) return `${ms < 10 ? Math.round(ms * 10) / 10 : Math.round(ms)} ms`
  const seconds = ms / 1000
  if (seconds < 99.5) return `${seconds < 10 ? seconds.toFixed(1) : Math.round(seconds)} s`
  const minutes = seconds / 60
  return minutes < 99.5 ? `${Math.round(minutes)} min` : `${Math.round(minutes / 60)} h`
}

/** Formats a time in the browser's time zone: `14:03:09`, with the date if it is not today. */
export function formatTime(unixMs: number, now = Date.now()): string {
  const date = new Date(unixMs)
  const time = date.toLocaleTimeString(undefined, { hour: '2-digit', minute: '2-digit', second: '2-digit' })
  const isToday = date.toDateString() === new Date(now).toDateString()
  return isToday ? time : `${date.toLocaleDateString(undefined, { day: 'numeric', month: 'short' })}, ${time}`
}

/** Returns the physical part of a TSO timestamp in Unix milliseconds. The lowest 18 bits are the logical counter. */
export function timestampMs(timestamp: string): number {
  return Number(BigInt(timestamp) >> 18n)
}
