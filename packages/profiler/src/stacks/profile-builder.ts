import { checkArgument, is } from '@stratakv/core'
import { emptyTableToken, Profile, StringTable } from 'pprof-format'

/** What the numbers of a profile mean, such as `cpu` in `nanoseconds`. */
export interface ValueMeaning {
  readonly type: string
  readonly unit: string
}

/** One function on a stack. */
export interface Frame {
  readonly name: string
  /** Path or URL of the source file. Empty when there is none, as for the garbage collector. */
  readonly file: string
  /** Line that was running, from 1. 0 when it is not known. */
  readonly line: number
}

/** Names the source of a frame, where the code that runs was made from other files. To be as fast as a look-up in a table. */
export type LocateFrame = (frame: Frame) => Frame

/** A text that belongs to a sample, such as `thread` = `flush`. */
export type Labels = Readonly<Record<string, string>>

/** Number of a stack in a {@link ProfileBuilder}. 0 is the empty stack. */
export type StackId = number

/** No profile comes near so many frames or stacks, and a pair of them still fits into a number. */
const idLimit = 2 ** 26

interface Sample {
  readonly stack: StackId
  readonly labels: Labels
  readonly values: number[]
}

const valueMeaningCheck = is.having<ValueMeaning>({ type: is.string, unit: is.string })
const meaningsCheck = is.arrayOf(valueMeaningCheck)

/** Builds a profile of pprof's profile.proto. Samples with the same stack and labels become one, and their values are added. */
export class ProfileBuilder {
  readonly #meanings: ValueMeaning[]
  readonly #strings = new StringTable()
  readonly #functions = new Map<string, number>()
  readonly #frames = new Map<string, number>()
  readonly #locations: { readonly functionId: number; readonly line: number }[] = []
  /** Stacks share their outer frames: each is its innermost frame and the number of the stack that called it. */
  readonly #stacks: { readonly caller: StackId; readonly frame: number }[] = [{ caller: 0, frame: 0 }]
  readonly #stackIds = new Map<number, StackId>()
  readonly #samples = new Map<string, Sample>()

  readonly #locate: LocateFrame

  /** @param meanings of the first values. More can follow with {@link ProfileBuilder.meaning} */
  constructor(meanings: readonly ValueMeaning[] = [], locate: LocateFrame = (frame) => frame) {
    checkArgument('meanings', meanings, meaningsCheck)
    checkArgument('locate', locate, is.function)
    this.#meanings = [...meanings]
    this.#locate = locate
  }

  /** Place of a meaning in the values of a sample. A new one comes last, and is 0 in earlier samples. */
  meaning({ type, unit }: ValueMeaning): number {
    const place = this.#meanings.findIndex((known) => known.type === type && known.unit === unit)
    return place >= 0 ? place : this.#meanings.push({ type, unit }) - 1
  }

  get isEmpty(): boolean {
    return this.#samples.size === 0
  }

  /** Number of a frame, for {@link ProfileBuilder.stack}. Equal frames have the same number. */
  frame(running: Frame): number {
    const { name, file, line } = this.#locate(running)
    const key = `${line}\n${file}\n${name}`
    const known = this.#frames.get(key)
    if (known !== undefined) return known
    const functionKey = `${this.#strings.dedup(name)} ${this.#strings.dedup(file)}`
    let functionId = this.#functions.get(functionKey)
    if (functionId === undefined) {
      functionId = this.#functions.size + 1
      this.#functions.set(functionKey, functionId)
    }
    const id = this.#locations.push({ functionId, line })
    this.#frames.set(key, id)
    return id
  }

  /** The stack of `caller` with one more frame, which `caller` called. */
  stack(caller: StackId, frame: number): StackId {
    const key = caller * idLimit + frame
    const known = this.#stackIds.get(key)
    if (known !== undefined) return known
    const id = this.#stacks.push({ caller, frame }) - 1
    this.#stackIds.set(key, id)
    return id
  }

  /** @param values in the order of the meanings. Missing ones are 0 */
  add(stack: StackId, values: readonly number[], labels: Labels = {}): void {
    const names = Object.keys(labels).sort()
    const key =
      names.length === 0 ? `${stack}` : `${stack} ${JSON.stringify(names.map((name) => [name, labels[name]]))}`
    const sample = this.#samples.get(key)
    if (sample === undefined) this.#samples.set(key, { stack, labels, values: [...values] })
    else for (const [index, value] of values.entries()) sample.values[index] = (sample.values[index] ?? 0) + value
  }

  /** @param period one sample stands for so much of the meaning `of` */
  build(times: ProfileTimes, period: ProfilePeriod): Profile {
    const parts = [...this.parts(times, period)]
    const { timeNanos, durationNanos, periodType, stringTable, sampleType } = parts.at(-1)!
    return new Profile({
      sampleType,
      sample: parts.flatMap(({ sample }) => sample),
      location: parts.flatMap(({ location }) => location),
      function: parts.flatMap((part) => part.function),
      timeNanos,
      durationNanos,
      ...(periodType && { periodType }),
      period: parts.at(-1)!.period,
      stringTable,
    })
  }

  /**
   * The same profile in parts, for {@link encodeParts}. Each part is made when it is asked for, which takes about a millisecond. Nothing may be
   * added meanwhile.
   *
   * @param divisor all values are divided by it
   */
  *parts({ unixMs, durationMs }: ProfileTimes, { of, amount }: ProfilePeriod, divisor = 1): Generator<Profile> {
    const strings = this.#strings
    for (const samples of slices(this.#samples.values())) {
      const sample = samples.map(({ stack, labels, values }) => ({
        locationId: this.#framesOf(stack),
        value: this.#meanings.map((_, place) => Math.round((values[place] ?? 0) / divisor)),
        label: Object.entries(labels).map(([key, text]) => ({ key: strings.dedup(key), str: strings.dedup(text) })),
      }))
      yield partOf({ sample })
    }
    let id = 1
    for (const lines of slices(this.#locations)) {
      yield partOf({ location: lines.map((line) => ({ id: id++, line: [line] })) })
    }
    for (const functions of slices(this.#functions)) {
      const numbered = functions.map(([key, functionId]) => {
        const [name, filename] = key.split(' ').map(Number) as [number, number]
        return { id: functionId, name, systemName: name, filename }
      })
      yield partOf({ function: numbered })
    }
    const typeOf = ({ type, unit }: ValueMeaning) => ({ type: strings.dedup(type), unit: strings.dedup(unit) })
    // Comes last, because the other parts add strings.
    yield new Profile({
      sampleType: this.#meanings.map(typeOf),
      timeNanos: BigInt(Math.round(unixMs)) * nanosInMs,
      durationNanos: Math.round(durationMs * 1e6),
      periodType: typeOf(of),
      period: Math.round(amount),
      stringTable: strings,
    })
  }

  /** Innermost first, as pprof has them. */
  #framesOf(stack: StackId): number[] {
    const frames: number[] = []
    for (let at = stack; at !== 0; at = this.#stacks[at]!.caller) frames.push(this.#stacks[at]!.frame)
    return frames
  }
}

export const nanosInMs = 1_000_000n

/** A part of a profile whose strings are in another part. */
export function partOf(part: ConstructorParameters<typeof Profile>[0]): Profile {
  return new Profile({ ...part, stringTable: new StringTable(emptyTableToken) })
}

/** Making and encoding so many samples or functions takes about a millisecond. */
const partLength = 200

export function* slices<T>(values: Iterable<T>): Generator<T[]> {
  let slice: T[] = []
  for (const value of values) {
    if (slice.push(value) < partLength) continue
    yield slice
    slice = []
  }
  if (slice.length > 0) yield slice
}

/** One sample stands for this much. */
export interface ProfilePeriod {
  readonly of: ValueMeaning
  readonly amount: number
}

/** When a profile was recorded. */
export interface ProfileTimes {
  /** Unix milliseconds. */
  readonly unixMs: number
  readonly durationMs: number
}
