import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Cell, toInt } from '../src/codec/datum.ts'
import { DatumWriter } from '../src/codec/datum-writer.ts'
import { compareDecimals } from '../src/codec/decimal-math.ts'
import { timeOf } from '../src/codec/time.ts'
import { TimeZone } from '../src/codec/time-zone.ts'
import { FmSketch } from '../src/executor/fm-sketch.ts'

function roundTrip(write: (writer: DatumWriter) => void): Cell {
  const writer = new DatumWriter(1)
  write(writer)
  const bytes = writer.take()
  const cell = new Cell().parse(bytes, 0)
  expect(cell.end).toBe(bytes.length)
  return cell
}

describe('datums', () => {
  it('keep every integer', async () => {
    const nearLimit = fc
      .integer({ min: -3, max: 3 })
      .chain((step) => fc.constantFrom(52n, 53n).map((bits) => 2n ** bits + BigInt(step)))
    await fc.assert(
      fc.property(fc.oneof(fc.bigInt(0n, 2n ** 64n - 1n), nearLimit), fc.boolean(), (bits, isUnsigned) => {
        const value = toInt(isUnsigned ? bits : BigInt.asIntN(64, -bits))
        expect(roundTrip((writer) => writer.int(value, isUnsigned)).int()).toBe(value)
      }),
    )
  })

  it('keep every double', async () => {
    await fc.assert(
      fc.property(fc.double({ noNaN: true }), (value) => {
        expect(roundTrip((writer) => writer.real(value)).real()).toBe(value)
      }),
    )
  })

  it('keep every decimal, whatever its fraction is padded to', async () => {
    const scale = fc.integer({ min: 0, max: 30 })
    await fc.assert(
      fc.property(fc.bigInt(-(10n ** 65n), 10n ** 65n), scale, scale, (unscaled, scale, minScale) => {
        const decoded = roundTrip((writer) => writer.decimal({ unscaled, scale }, minScale)).decimal()
        expect(compareDecimals(decoded, { unscaled, scale })).toBe(0)
      }),
    )
  })
})

describe('a time zone', () => {
  const parse = (text: string) => timeOf(text.split(/\D/).map(Number))

  it.each([
    ['Europe/Berlin', 0, '2021-03-28 00:59:59', '2021-03-28 01:59:59'],
    ['Europe/Berlin', 0, '2021-03-28 01:00:00', '2021-03-28 03:00:00'],
    ['America/St_Johns', 0, '2021-01-01 01:00:00', '2020-12-31 21:30:00'],
    ['Africa/Monrovia', 0, '1971-06-01 12:00:00', '1971-06-01 11:15:30'],
    ['', 50_400, '2020-02-28 12:00:00', '2020-02-29 02:00:00'],
    ['Asia/Tokyo', 0, '0-0-0 0:0:0', '0-0-0 0:0:0'],
  ])('%s %d converts %s to %s', (name, offset, utc, local) => {
    expect(new TimeZone(name, offset).fromUtc(parse(utc))).toEqual(parse(local))
    expect(new TimeZone(name, offset).toUtc(parse(local))).toEqual(parse(utc))
  })

  it('is rejected if its name is unknown, and never replaced by its offset', () => {
    expect(new TimeZone('posix/Asia/Tokyo', 0).fromUtc(parse('2020-01-01 0:0:0'))).toEqual(parse('2020-01-01 9:0:0'))
    expect(() => new TimeZone('Moon/Base', 3600).fromUtc(parse('2020-01-01 0:0:0'))).toThrow(/time zone "Moon\/Base"/)
  })
})

it('a sketch estimates the number of distinct values within 10%', () => {
  const sketch = new FmSketch(1000)
  const writer = new DatumWriter()
  for (let index = 0; index < 100_000; index++) {
    writer.int(index % 50_000)
    sketch.add(writer.take())
  }
  expect(Math.abs(sketch.estimate / 50_000 - 1)).toBeLessThan(0.1)
})
