import { emptyTableToken, Profile, StringTable } from 'pprof-format'

/** The type and unit of a sample value, such as `cpu` in `nanoseconds`. */
export interface SampleType {
  readonly type: string
  readonly unit: string
}

/** One function on a stack. */
export interface Frame {
  readonly name: string
  /** Path or URL of the source file. Empty when there is none, as for the garbage collector. */
  readonly file: string
  /** One-based line number, or 0 if unknown. */
  readonly line: number
}

/** The string labels of a sample, such as `thread` = `flush`. */
export type Labels = Readonly<Record<string, string>>

/** The ID of a stack in a {@link ProfileBuilder}. 0 is the empty stack. */
export type StackId = number

/**
 * Upper bound of frame and stack IDs. It is far above the number of frames or stacks in any profile, yet small enough
 * to pack two IDs into one number.
 */
const idLimit = 2 ** 26

interface Sample {
  readonly stack: StackId
  readonly labels: Labels
  readonly values: number[]
}

/** Builds a pprof profile. Samples with the same stack and labels are merged by adding their values. */
export class ProfileBuilder {
  readonly #sampleTypes: SampleType[]
  readonly #strings = new StringTable()
  readonly #functions = new Map<string, number>()
  readonly #frames = new Map<string, number>()
  readonly #locations: { readonly functionId: number; readonly line: number }[] = []
  /** Stacks share their outer frames: each is stored as its innermost frame and its caller's stack ID. */
  readonly #stacks: { readonly caller: StackId; readonly frame: number }[] = [{ caller: 0, frame: 0 }]
  readonly #stackIds = new Map<number, StackId>()
  readonly #samples = new Map<string, Sample>()

  /** @param sampleTypes the initial sample types; add more with {@link ProfileBuilder.sampleTypeIndex} */
  constructor(sampleTypes: readonly SampleType[] = []) {
    this.#sampleTypes = [...sampleTypes]
  }

  /**
   * Returns the index of a sample type in a sample's `values`. An unknown type is appended, and samples added earlier
   * have the value 0 for it.
   */
  sampleTypeIndex({ type, unit }: SampleType): number {
    const index = this.#sampleTypes.findIndex((existing) => existing.type === type && existing.unit === unit)
    return index >= 0 ? index : this.#sampleTypes.push({ type, unit }) - 1
  }

  get isEmpty(): boolean {
    return this.#samples.size === 0
  }

  /** Returns the ID of a frame, for {@link ProfileBuilder.stack}. Equal frames have the same ID. */
  frame({ name, file, line }: Frame): number {
    const key = `${line}\n${file}\n${name}`
    const existing = this.#frames.get(key)
    if (existing !== undefined) return existing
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

  /** Returns the stack that extends `caller` by one frame. */
  stack(caller: StackId, frame: number): StackId {
    const key = caller * idLimit + frame
    const existing = this.#stackIds.get(key)
    if (existing !== undefined) return existing
    const id = this.#stacks.push({ caller, frame }) - 1
    this.#stackIds.set(key, id)
    return id
  }

  /** Adds a sample. @param values in the order of the sample types; missing values are 0 */
  add(stack: StackId, values: readonly number[], labels: Labels = {}): void {
    const names = Object.keys(labels).sort()
    const key =
      names.length === 0 ? `${stack}` : `${stack} ${JSON.stringify(names.map((name) => [name, labels[name]]))}`
    const sample = this.#samples.get(key)
    if (sample === undefined) this.#samples.set(key, { stack, labels, values: [...values] })
    else for (const [index, value] of values.entries()) sample.values[index] = (sample.values[index] ?? 0) + value
  }

  /** Builds the whole profile at once. @param period the amount that one sample represents */
  build(times: ProfileTimes, period: ProfilePeriod): Profile {
    const chunks = [...this.chunks(times, period)]
    const { timeNanos, durationNanos, periodType, stringTable, sampleType } = chunks.at(-1)!
    return new Profile({
      sampleType,
      sample: chunks.flatMap(({ sample }) => sample),
      location: chunks.flatMap(({ location }) => location),
      function: chunks.flatMap((chunk) => chunk.function),
      timeNanos,
      durationNanos,
      ...(periodType && { periodType }),
      period: chunks.at(-1)!.period,
      stringTable,
    })
  }

  /**
   * Yields the profile in chunks for {@link encodeChunks}. Each chunk is built lazily in about a millisecond. Do not
   * add samples while iterating.
   *
   * @param divisor all sample values are divided by this
   */
  *chunks(
    { unixMs, durationMs }: ProfileTimes,
    { sampleType, amount }: ProfilePeriod,
    divisor = 1,
  ): Generator<Profile> {
    const strings = this.#strings
    for (const samples of chunked(this.#samples.values())) {
      const sample = samples.map(({ stack, labels, values }) => ({
        locationId: this.#framesOf(stack),
        value: this.#sampleTypes.map((_, index) => Math.round((values[index] ?? 0) / divisor)),
        label: Object.entries(labels).map(([key, text]) => ({ key: strings.dedup(key), str: strings.dedup(text) })),
      }))
      yield createProfileChunk({ sample })
    }

    let id = 1
    for (const locations of chunked(this.#locations)) {
      yield createProfileChunk({ location: locations.map((line) => ({ id: id++, line: [line] })) })
    }

    for (const functions of chunked(this.#functions)) {
      const functionMessages = functions.map(([key, functionId]) => {
        const [name, filename] = key.split(' ').map(Number) as [number, number]
        return { id: functionId, name, systemName: name, filename }
      })
      yield createProfileChunk({ function: functionMessages })
    }

    const toValueType = ({ type, unit }: SampleType) => ({ type: strings.dedup(type), unit: strings.dedup(unit) })
    // The chunk with the string table comes last, because the other chunks add strings to it.
    yield new Profile({
      sampleType: this.#sampleTypes.map(toValueType),
      timeNanos: BigInt(Math.round(unixMs)) * nanosPerMs,
      durationNanos: Math.round(durationMs * 1e6),
      periodType: toValueType(sampleType),
      period: Math.round(amount),
      stringTable: strings,
    })
  }

  /** Returns the frame IDs of a stack, innermost first, as pprof expects. */
  #framesOf(stack: StackId): number[] {
    const frames: number[] = []
    for (let at = stack; at !== 0; at = this.#stacks[at]!.caller) frames.push(this.#stacks[at]!.frame)
    return frames
  }
}

export const nanosPerMs = 1_000_000n

/** Creates a profile chunk without a string table. The table is in the final chunk. */
export function createProfileChunk(chunk: ConstructorParameters<typeof Profile>[0]): Profile {
  return new Profile({ ...chunk, stringTable: new StringTable(emptyTableToken) })
}

/** Number of samples or functions per chunk. Building and encoding one chunk takes about a millisecond. */
const itemsPerChunk = 200

export function* chunked<T>(values: Iterable<T>): Generator<T[]> {
  let chunk: T[] = []
  for (const value of values) {
    if (chunk.push(value) < itemsPerChunk) continue
    yield chunk
    chunk = []
  }
  if (chunk.length > 0) yield chunk
}

/** The sampling period: the CPU time or allocated bytes that one sample represents. */
export interface ProfilePeriod {
  readonly sampleType: SampleType
  readonly amount: number
}

/** When a profile was recorded. */
export interface ProfileTimes {
  /** Unix milliseconds. */
  readonly unixMs: number
  readonly durationMs: number
}
