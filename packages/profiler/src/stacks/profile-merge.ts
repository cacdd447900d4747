import { assert } from '@stratakv/core/internal'
import type { Label, Profile } from 'pprof-format'
import {
  type Frame,
  type Labels,
  nanosPerMs,
  ProfileBuilder,
  type ProfileTimes,
  type SampleType,
} from './profile-builder.ts'

type Numeric = number | bigint

/**
 * Merges profiles, such as those of several threads or intervals. Stacks are equal if their functions, files, lines and
 * labels are. If a profile lacks a sample type that others have, its samples get the value 0 for that type. Native code
 * addresses are dropped.
 *
 * The result's duration is the time covered by at least one profile, so the summed time of concurrent threads can
 * exceed the duration, just as the CPU time of several cores can exceed wall time.
 *
 * @param profiles at least one; they are not modified
 */
export function mergeProfiles(profiles: Iterable<Profile>): Profile {
  const merger = new ProfileMerger()
  for (const profile of profiles) merger.add(profile)
  return merger.result()
}

/** An incremental {@link mergeProfiles}, so that the profiles need not all be in memory at once. */
export class ProfileMerger {
  readonly #builder = new ProfileBuilder()
  readonly #times: ProfileTimes[] = []
  #period: { sampleType: SampleType; amount: number } | undefined

  add(profile: Profile): void {
    const { strings } = profile.stringTable
    const sampleTypeOf = (valueType?: { readonly type: Numeric; readonly unit: Numeric }) => ({
      type: strings[Number(valueType?.type ?? 0)]!,
      unit: strings[Number(valueType?.unit ?? 0)]!,
    })
    this.#times.push(timesOf(profile))
    this.#period ??= { sampleType: sampleTypeOf(profile.periodType), amount: 0 }
    this.#period.amount = Math.max(this.#period.amount, Number(profile.period))
    const typeIndexes = profile.sampleType.map((type) => this.#builder.sampleTypeIndex(sampleTypeOf(type)))
    const frames = new Map(
      Array.from(framesOf(profile), ([id, lines]) => [id, lines.map((frame) => this.#builder.frame(frame))]),
    )
    for (const { locationId, value, label } of profile.sample) {
      let stack = 0
      for (const id of locationId.toReversed()) {
        for (const frame of frames.get(Number(id)) ?? []) stack = this.#builder.stack(stack, frame)
      }
      const values: number[] = new Array(Math.max(...typeIndexes) + 1).fill(0)
      for (const [index, typeIndex] of typeIndexes.entries()) values[typeIndex] = Number(value[index] ?? 0)
      this.#builder.add(stack, values, labelsOf(label, strings))
    }
  }

  /** Call once, after adding at least one profile. */
  result(): Profile {
    assert(this.#period !== undefined, 'at least one profile must be added before merging')
    return this.#builder.build(coveredTimes(this.#times), this.#period)
  }

  /**
   * Like {@link ProfileMerger.result}, but in chunks for {@link encodeChunks}.
   * @param divisor all sample values are divided by this
   */
  chunks(divisor = 1): Iterable<Profile> {
    assert(this.#period !== undefined, 'at least one profile must be added before merging')
    return this.#builder.chunks(coveredTimes(this.#times), this.#period, divisor)
  }
}

/**
 * Returns the frames of each location, by location ID. A location with inlined calls has several frames, outermost
 * first.
 */
export function framesOf(profile: Profile): Map<number, Frame[]> {
  const {
    location,
    function: functions,
    stringTable: { strings },
  } = profile
  const byId = new Map(functions.map((fn) => [Number(fn.id), fn]))
  return new Map(
    location.map(({ id, line: lines, address }) => {
      if (lines.length === 0) return [Number(id), [{ name: `0x${address.toString(16)}`, file: '', line: 0 }]]
      const frames = lines.map(({ functionId, line }) => {
        const fn = byId.get(Number(functionId))
        return {
          name: strings[Number(fn?.name ?? 0)]!,
          file: strings[Number(fn?.filename ?? 0)]!,
          line: Number(line),
        }
      })
      return [Number(id), frames.reverse()]
    }),
  )
}

function labelsOf(labels: readonly Label[], strings: readonly string[]): Labels {
  if (labels.length === 0) return {}
  const textOf = ({ str, num, numUnit }: Label) =>
    Number(str) === 0 ? `${num} ${strings[Number(numUnit)]}`.trim() : strings[Number(str)]!
  return Object.fromEntries(labels.map((label) => [strings[Number(label.key)]!, textOf(label)]))
}

export function timesOf(profile: Profile): ProfileTimes {
  const { timeNanos, durationNanos } = profile
  return { unixMs: Number(BigInt(timeNanos) / nanosPerMs), durationMs: Number(durationNanos) / 1e6 }
}

/** Returns the earliest start and the total covered time, excluding gaps. */
function coveredTimes(times: readonly ProfileTimes[]): ProfileTimes {
  const sorted = times.toSorted((left, right) => left.unixMs - right.unixMs)
  let durationMs = 0
  let end = 0
  for (const time of sorted) {
    const timeEnd = time.unixMs + time.durationMs
    durationMs += Math.max(0, timeEnd - Math.max(time.unixMs, end))
    end = Math.max(end, timeEnd)
  }
  return { unixMs: sorted[0]!.unixMs, durationMs }
}
