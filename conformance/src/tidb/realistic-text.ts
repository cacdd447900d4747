import { type Random, randomBelow } from '@stratakv/core'
import { pick } from '../pick.ts'

// Text as applications store it in VARCHAR and JSON columns: imported dates, prices, names and documents.

/** `Y` is a year, `y` its last two digits, `M` and `D` a month and a day, and `m` and `d` those without a leading zero. */
const dateLayouts = [
  'Y-M-D',
  'Y-M-D',
  'Y-M-D',
  'Y/M/D',
  'Y/m/d',
  'Y.M.D',
  'Y_M_D',
  'Y:M:D',
  'y-M-D',
  'YMD',
  'D.M.Y',
  'm/d/y',
]
const fractions = ['', '', '', '', '.5', '.000', '.123456', '.999999999', ',123']
const zones = [
  '',
  '',
  '',
  '',
  'Z',
  ' UTC',
  '+02',
  '+05:30',
  '-08:00',
  ' +0200',
  ' +00:00',
  ' GMT+0100',
  ' -0700 MST',
  ' PM',
]
const otherDates = ['', 'N/A', '0000-00-00', '2024-05-00', '2023-02-29', '2024-05', 'May 6, 2024', '1714990830']
const numbers = ['19.99', '0.05', '-3.75', '100.0', '1234.567', '42', '1e3', '2.5e-7', '1e21', '1234567890123456789']
const formattedNumbers = ['007', '+1.50', ' 12 ', '1,234.50', '$5', '15%', '3 kg', '.5', '10.0.0.1', '+1 555 0100']
const names = [
  'José',
  'Zoë Müller',
  "O'Brien",
  'São Paulo',
  '北京',
  'Київ',
  'ok 👍',
  'ann@example.com',
  'a "b"\r\n',
  'C:\\bin\f',
]

const pad = (value: number) => `${value}`.padStart(2, '0')

function clock(random: Random, separator: string): string {
  const parts = [24, 60, 60].map((limit) => pad(randomBelow(random, limit)))
  return randomBelow(random, 6) === 0
    ? parts.slice(0, 2).join(separator)
    : parts.join(separator) + pick(random, fractions)
}

/** A date or a time of day in the format of some program, or a placeholder. A few are cut off, as by a short column. */
export function dateText(random: Random): string {
  const form = randomBelow(random, 40)
  if (form < 4) return pick(random, otherDates)
  if (form < 7) return clock(random, ':')

  const year = pick(random, [1999, 2020, 2021, 2024])
  const month = 1 + randomBelow(random, 12)
  const day = 1 + randomBelow(random, 28)
  const parts: Record<string, string | number> = {
    Y: year,
    y: pad(year % 100),
    M: pad(month),
    m: month,
    D: pad(day),
    d: day,
  }
  const layout = pick(random, dateLayouts)
  const date = layout.replace(/[a-z]/gi, (letter) => `${parts[letter]}`)
  if (form < 17) return date

  const time =
    layout === 'YMD'
      ? pick(random, ['', '', 'T']) + clock(random, '')
      : pick(random, [' ', ' ', 'T', '_']) + clock(random, pick(random, [':', ':', ':', '.', '-']))
  const text = date + time + pick(random, zones)
  return form < 39 ? text : text.slice(0, randomBelow(random, text.length))
}

export function numberText(random: Random): string {
  return pick(random, [...numbers, ...formattedNumbers])
}

export function nameText(random: Random): string {
  return pick(random, names)
}

/** A JSON object with a number `a`, a name `b` and a date `c`. */
export function documentText(random: Random): string {
  return `{"a": ${pick(random, numbers)}, "b": ${JSON.stringify(nameText(random))}, "c": "${dateText(random)}"}`
}
