import { formatFraction, pad, roundMicros, type Time } from './time.ts'

/** A value of the type TIME. */
export interface Duration {
  readonly micros: number
  /** The number of digits in the fraction of a second. */
  readonly precision: number
}

export function clockMicros(hours: number, minutes: number, seconds: number, micros = 0): number {
  return ((hours * 60 + minutes) * 60 + seconds) * 1e6 + micros
}

export const maxDurationMicros = clockMicros(838, 59, 59)

/** Rounds a tie away from zero. */
export function durationOf(micros: number, precision: number): Duration {
  const rounded = roundMicros(Math.abs(micros), precision)
  return { micros: micros < 0 ? 0 - rounded : rounded, precision }
}

/** Unlike text that it parses, TiDB rounds a tie of a TIME value up, also if it is negative. */
export function roundDuration({ micros }: Duration, precision: number): Duration {
  return { micros: roundMicros(micros, precision) + 0, precision }
}

export function timeOfDay({ hour, minute, second, micros }: Time, precision: number): Duration {
  return durationOf(clockMicros(hour, minute, second, micros), precision)
}

/** The parts of the absolute value. */
export function splitDuration({ micros }: Duration): Pick<Time, 'hour' | 'minute' | 'second' | 'micros'> {
  const seconds = Math.floor(Math.abs(micros) / 1e6)
  return {
    hour: Math.floor(seconds / 3600),
    minute: Math.floor(seconds / 60) % 60,
    second: seconds % 60,
    micros: Math.abs(micros) % 1e6,
  }
}

export function formatDuration(duration: Duration): string {
  const { hour, minute, second, micros } = splitDuration(duration)
  const sign = duration.micros < 0 ? '-' : ''
  return `${sign}${pad(hour)}:${pad(minute)}:${pad(second)}${formatFraction(micros, duration.precision)}`
}
