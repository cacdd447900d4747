import {
  assert,
  below,
  checkArgument,
  checkBytes,
  is,
  type SeededRandom,
  StrataError,
  seededRandom,
  toHex,
} from '@stratakv/core'
import { mutate } from './mutate.ts'

/** A decoder to test with damaged input, and what counts as a correct reaction of it. */
export interface FuzzTarget<T = unknown> {
  /** Name in the form `package/what`. */
  readonly name: string
  /** Valid inputs to begin with, at least one, and best one of each kind that the decoder knows. */
  seeds(random: SeededRandom): readonly Uint8Array[]
  /** Decodes an input, or refuses it by throwing one of `refusals`. Any other error is a finding. */
  decode(input: Uint8Array): T
  /** Errors with which the decoder may refuse an input. */
  readonly refusals: readonly (abstract new (
    ...args: never[]
  ) => Error)[]
  /** Checks what was decoded from an accepted input, e.g. that encoding gives the input back. If it throws, that is a finding. */
  check?(decoded: T, input: Uint8Array): void
  /** Length of the longest input that is tried. Default 2 KiB. */
  readonly maxInputBytes?: number
}

/** A finding: the decoder or the check failed on this input with an error that is not allowed, which is the `cause`. */
export class FuzzFindingError extends StrataError {
  readonly code = 'TESTKIT_FUZZ_FINDING'
  readonly target: string
  readonly input: Uint8Array
  constructor(target: string, input: Uint8Array, cause: unknown) {
    const detail = cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause)
    super(`${target}, input of ${input.length} bytes (hex ${hexOf(input)}): ${detail}`, { cause })
    this.target = target
    this.input = input
  }
}

export interface FuzzReport {
  readonly runCount: number
  readonly acceptedCount: number
  /** Number of different ways in which inputs were accepted or refused, at most 65,536. */
  readonly outcomeCount: number
}

export interface FuzzOptions {
  readonly seed: number
  readonly runCount: number
  /** Called before each input is tried, e.g. for a watchdog that must tell on which input the decoder hangs. */
  readonly onInput?: (input: Uint8Array) => void
}

/** Inputs with a new outcome are kept and damaged further. This is how many are kept; after that, each new one replaces a random one. */
const maxCorpusCount = 4096
const inputBytesDefault = 2048
/** Most outcomes that are remembered. There can be as many as inputs, when a decoded value has names that come from the input. */
const maxOutcomeCount = 65_536
const maxOutcomeChars = 400
/** Of the accepted inputs only those with a new outcome and every 16th are checked, because a check takes ten times as long as decoding. */
const checkEvery = 16

const targetCheck = is.implementing('FuzzTarget', 'seeds', 'decode')
const fuzzOptionsCheck = is.object<FuzzOptions>({
  seed: is.nonNegative,
  runCount: is.nonNegative,
  onInput: is.optional(is.function),
})

/**
 * Tries a decoder with the target's valid inputs, and then with damaged copies. Inputs that had a new outcome are damaged further.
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
  const maxBytes = target.maxInputBytes ?? inputBytesDefault
  const outcomes = new Set<string>()
  let acceptedCount = 0
  for (let run = 0; run < options.runCount; run++) {
    const input =
      run < seedCount ? corpus[run]!.slice() : mutate(random, pick(random, corpus), pick(random, corpus), maxBytes)
    options.onInput?.(input)
    const { outcome, check } = decodeOnce(target, input)
    const isNew = !outcomes.has(outcome)
    if (check !== undefined) {
      acceptedCount++
      if (isNew || acceptedCount % checkEvery === 0) check()
    }
    if (!isNew || outcomes.size === maxOutcomeCount) continue
    outcomes.add(outcome)
    if (corpus.length < maxCorpusCount) corpus.push(input.slice())
    else corpus[below(random, maxCorpusCount)] = input.slice()
  }
  return { runCount: options.runCount, acceptedCount, outcomeCount: outcomes.size }
}

/**
 * Tries one input and checks the result.
 *
 * @throws FuzzFindingError
 */
export function tryInput<T>(target: FuzzTarget<T>, input: Uint8Array): void {
  checkArgument('target', target, targetCheck)
  checkBytes('input', input)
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
    if (!target.refusals.some((refusal) => error instanceof refusal))
      throw new FuzzFindingError(target.name, input, error)
    return { outcome: outcomeOf(error as Error), check: undefined }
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

/** The text of a refusal without its numbers and quotations, so that the same fault at two places counts as one outcome. */
function outcomeOf(error: Error): string {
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
    const member = shapeOf((value as Record<string, unknown>)[name], depth - 1)
    if (member !== '-' && member !== 'undefined' && member !== '[]') shape += `${name}:${member},`
  }
  return `{${shape}}`
}

function pick<T>(random: SeededRandom, list: readonly T[]): T {
  return list[below(random, list.length)]!
}

function hexOf(bytes: Uint8Array): string {
  return toHex(bytes.subarray(0, 256)) + (bytes.length > 256 ? '...' : '')
}
