import { randomBelow, type SeededRandom, StrataError, seededRandom } from '@stratakv/core'
import { assert, checkArgument, is, toHex } from '@stratakv/core/internal'
import { mutate } from './mutate.ts'

/** A decoder to fuzz, and the behavior expected of it. */
export interface FuzzTarget<T = unknown> {
  /** Name in the form `package/decoder`. */
  readonly name: string
  /** The seed corpus: at least one valid input, ideally one of each kind that the decoder supports. */
  seeds(random: SeededRandom): readonly Uint8Array[]
  /** Decodes an input, or rejects it by throwing one of `expectedErrors`. Any other error is a finding. */
  decode(input: Uint8Array): T
  /** The errors with which the decoder may reject an input. */
  readonly expectedErrors: readonly (abstract new (
    ...args: never[]
  ) => Error)[]
  /** Checks the result of an accepted input, e.g. that it round-trips. Any error that the check throws is a finding. */
  check?(decoded: T, input: Uint8Array): void
  /** Maximum input length. Default: 2 KiB. */
  readonly maxInputBytes?: number
}

/** A finding: the decoder or the check threw an unexpected error (the `cause`) on this input. */
export class FuzzFindingError extends StrataError {
  readonly code = 'TESTKIT_FUZZ_FINDING'
  readonly target: string
  readonly input: Uint8Array
  constructor(target: string, input: Uint8Array, cause: unknown) {
    const detail = cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause)
    super(`${target}, input of ${input.length} bytes (hex ${truncatedHex(input)}): ${detail}`, { cause })
    this.target = target
    this.input = input
  }
}

export interface FuzzReport {
  readonly runCount: number
  readonly acceptedCount: number
  /**
   * Number of distinct outcomes, up to 65,536. An outcome is the structure of a decoded value, or the normalized error
   * for a rejected input.
   */
  readonly outcomeCount: number
}

export interface FuzzOptions {
  readonly seed: number
  readonly runCount: number
  /** Called before each input is run, e.g. so that a watchdog can report the input on which the decoder hangs. */
  readonly onInput?: (input: Uint8Array) => void
}

/**
 * Maximum corpus size. An input with a new outcome is added to the corpus for further mutation. Once the corpus is
 * full, such an input replaces a random entry.
 */
const maxCorpusSize = 4096
const defaultMaxInputBytes = 2048
/**
 * Maximum number of tracked outcomes. Without a limit, every input could add an outcome if the property names of the
 * decoded value come from the input.
 */
const maxOutcomeCount = 65_536
const maxOutcomeChars = 400
/**
 * Sampling interval for `check`, which takes ten times as long as decoding. `check` runs on every accepted input with a
 * new outcome, and on every 16th accepted input otherwise.
 */
const checkInterval = 16

const targetCheck = is.implementing('FuzzTarget', 'seeds', 'decode')
const fuzzOptionsCheck = is.object<FuzzOptions>({
  seed: is.nonNegative,
  runCount: is.nonNegative,
  onInput: is.optional(is.function),
})

/**
 * Runs a decoder on the target's seed inputs and then on mutated copies. Inputs with a new outcome are mutated further.
 *
 * @throws FuzzFindingError at the first finding
 */
export function fuzz<T>(target: FuzzTarget<T>, options: FuzzOptions): FuzzReport {
  checkArgument('target', target, targetCheck)
  checkArgument('options', options, fuzzOptionsCheck)

  const random = seededRandom(options.seed).fork(target.name)
  const corpus = [...target.seeds(random.fork('seeds'))]
  assert(corpus.length > 0, `${target.name} has no seeds`)
  const seedCount = corpus.length
  const maxBytes = target.maxInputBytes ?? defaultMaxInputBytes

  const outcomes = new Set<string>()
  let acceptedCount = 0
  for (let run = 0; run < options.runCount; run++) {
    const input =
      run < seedCount
        ? new Uint8Array(corpus[run]!)
        : mutate(random, pick(random, corpus), pick(random, corpus), maxBytes)
    options.onInput?.(input)

    const { outcome, check } = decodeOnce(target, input)
    const isNew = !outcomes.has(outcome)
    if (check !== undefined) {
      acceptedCount++
      if (isNew || acceptedCount % checkInterval === 0) check()
    }

    if (!isNew || outcomes.size === maxOutcomeCount) continue
    outcomes.add(outcome)
    if (corpus.length < maxCorpusSize) corpus.push(new Uint8Array(input))
    else corpus[randomBelow(random, maxCorpusSize)] = new Uint8Array(input)
  }
  return { runCount: options.runCount, acceptedCount, outcomeCount: outcomes.size }
}

/**
 * Runs one input and checks the result.
 *
 * @throws FuzzFindingError
 */
export function tryInput<T>(target: FuzzTarget<T>, input: Uint8Array): void {
  decodeOnce(target, input).check?.()
}

/** Decodes an input. `outcome` describes the result, and `check` runs the target's check if the input was accepted. */
function decodeOnce<T>(
  target: FuzzTarget<T>,
  input: Uint8Array,
): { readonly outcome: string; readonly check: (() => void) | undefined } {
  let decoded: T
  try {
    decoded = target.decode(input)
  } catch (error) {
    if (!target.expectedErrors.some((errorClass) => error instanceof errorClass))
      throw new FuzzFindingError(target.name, input, error)
    return { outcome: normalizeError(error as Error), check: undefined }
  }
  const check = () => {
    try {
      target.check?.(decoded, input)
    } catch (error) {
      throw new FuzzFindingError(target.name, input, error)
    }
  }
  return { outcome: `ok ${shapeOf(decoded, 2)}`.slice(0, maxOutcomeChars), check }
}

/**
 * Strips numbers and quoted strings from an error message, so that the same error at different offsets counts as one
 * outcome.
 */
function normalizeError(error: Error): string {
  return `${error.name} ${error.message
    .replace(/".*"/gs, '""')
    .replace(/\b[0-9a-f]{2,}\b|\d+/gi, '#')
    .slice(0, 200)}`
}

/** The rough structure of a decoded value, so that inputs with a new structure count as new outcomes. */
function shapeOf(value: unknown, depth: number): string {
  if (Array.isArray(value)) return `[${value.length === 0 ? '' : depth === 0 ? '*' : shapeOf(value[0], depth - 1)}]`
  if (value instanceof Uint8Array) return value.length === 0 ? '-' : 'b'
  if (typeof value !== 'object' || value === null)
    return value === 0 || value === 0n || value === '' ? '-' : typeof value
  if (depth === 0) return '{}'
  let shape = ''
  for (const name in value) {
    const propertyShape = shapeOf((value as Record<string, unknown>)[name], depth - 1)
    if (propertyShape !== '-' && propertyShape !== 'undefined' && propertyShape !== '[]')
      shape += `${name}:${propertyShape},`
  }
  return `{${shape}}`
}

function pick<T>(random: SeededRandom, list: readonly T[]): T {
  return list[randomBelow(random, list.length)]!
}

function truncatedHex(bytes: Uint8Array): string {
  return toHex(bytes.subarray(0, 256)) + (bytes.length > 256 ? '...' : '')
}
