import { type Random, randomBelow, randomFraction } from '@stratakv/core'
import { assert, is } from '@stratakv/core/internal'
import type { FileCall, FileOperation } from './intercepted-file-system.ts'

/** A fault to inject into a file system call. */
export type Fault =
  /**
   * The call fails without effect, except that `write` and `append` may first write a prefix of their data. The error
   * class matches the errno, e.g. NoSpaceError for `ENOSPC`, and defaults to FileIoError.
   */
  | { readonly type: 'error'; readonly errno: string }
  /** A `write` or `append` writes a random subset of its 512-byte sectors, and then fails with EIO. */
  | { readonly type: 'torn-write' }
  /** A `read` returns fewer bytes, as if the file ended early. */
  | { readonly type: 'short-read' }
  /** A `read` returns data with one bit flipped. */
  | { readonly type: 'flip-bit' }
  /**
   * A `sync` or `syncDirectory` reports success without doing anything. Use it to verify that a durability test detects
   * a missing sync.
   */
  | { readonly type: 'skip-sync' }

/**
 * Specifies which calls fail, and how. `on` and `path` determine which calls match. `nth` and `times` select a
 * consecutive range of the matching calls. Each selected call fails with `probability`.
 */
export interface FileFaultRule {
  readonly on: FileOperation | readonly FileOperation[]
  /** Matches calls by path. For a rename or link, either path may match. Default: all paths. */
  readonly path?: RegExp
  /** The first matching call that fails, counted from 1. Default: 1. */
  readonly nth?: number
  /** How many matching calls fail, starting with the `nth`. Default: all. */
  readonly times?: number
  /** Probability that a selected call fails, in (0, 1]. Default: 1. */
  readonly probability?: number
  readonly fault: Fault
}

/** An active ("armed") fault injection rule, with its counters. */
export interface ArmedFileFault {
  readonly rule: FileFaultRule
  readonly matchedCount: number
  readonly firedCount: number
  /** Describes the rule and how often it has fired. */
  toString(): string
  /** Removes the rule. */
  disarm(): void
}

const operationsByFaultType: Readonly<Record<Exclude<Fault['type'], 'error'>, readonly FileOperation[]>> = {
  'torn-write': ['write', 'append'],
  'short-read': ['read'],
  'flip-bit': ['read'],
  'skip-sync': ['sync', 'syncDirectory'],
}

/** An active rule. It counts the matching calls and decides which of them fail. */
export class RuleState implements ArmedFileFault {
  readonly rule: FileFaultRule
  readonly #operations: readonly FileOperation[]
  readonly #disarm: (state: RuleState) => void
  #matchedCount = 0
  #firedCount = 0

  constructor(rule: FileFaultRule, disarm: (state: RuleState) => void) {
    this.rule = rule
    this.#disarm = disarm
    this.#operations = typeof rule.on === 'string' ? [rule.on] : rule.on
    const { nth = 1, times = 1, probability = 1, fault } = rule
    assert(Number.isInteger(nth) && nth >= 1, 'nth must be an integer >= 1')
    assert(Number.isInteger(times) && times >= 1, 'times must be an integer >= 1')
    assert(probability > 0 && probability <= 1, 'probability must be in (0, 1]')
    assert(this.#operations.length > 0, 'a rule must name at least one operation')
    if (fault.type !== 'error') {
      const allowedOperations = operationsByFaultType[fault.type]
      assert(
        this.#operations.every((operation) => allowedOperations.includes(operation)),
        `${fault.type} applies only to ${allowedOperations.join(' and ')}`,
      )
    }
  }

  get matchedCount(): number {
    return this.#matchedCount
  }

  get firedCount(): number {
    return this.#firedCount
  }

  disarm(): void {
    this.#disarm(this)
  }

  /** Counts the call if it matches, and returns whether it must fail. */
  shouldFire(call: FileCall, random: Random): boolean {
    const { path, nth = 1, times = Number.POSITIVE_INFINITY, probability = 1 } = this.rule
    if (!this.#operations.includes(call.operation)) return false
    if (
      path !== undefined &&
      !matches(path, call.path) &&
      !(call.newPath !== undefined && matches(path, call.newPath))
    ) {
      return false
    }
    this.#matchedCount++
    if (this.#matchedCount < nth || this.#matchedCount >= nth + times) return false
    if (probability < 1 && randomFraction(random) >= probability) return false
    this.#firedCount++
    return true
  }

  toString(): string {
    const { path, nth = 1, times, probability = 1, fault } = this.rule
    const faultName = fault.type === 'error' ? fault.errno : fault.type
    const targetText = `${this.#operations.join(' or ')} of ${path ?? 'any path'}`
    const count = times === undefined ? 'from then on' : times === 1 ? 'once' : `${times} times`
    const probabilityText = probability < 1 ? `, with probability ${probability}` : ''
    return `${faultName} on ${targetText}, at call ${nth}, ${count}${probabilityText} (matched ${this.#matchedCount}, fired ${this.#firedCount})`
  }
}

/**
 * Tests a path against a pattern. Resets `lastIndex` first, because a global or sticky pattern would otherwise resume
 * after its previous match.
 */
function matches(pattern: RegExp, path: string): boolean {
  pattern.lastIndex = 0
  return pattern.test(path)
}

/** A random length in `[0, lengthBytes]`. */
export function randomPrefixLength(lengthBytes: number, random: Random): number {
  return randomBelow(random, lengthBytes + 1)
}

const faultCheck = is.variant<Fault['type']>('type', {
  error: { errno: is.string },
  'torn-write': {},
  'short-read': {},
  'flip-bit': {},
  'skip-sync': {},
})
export const fileFaultRuleCheck = is.having<FileFaultRule>({
  on: is.anyOf(
    is.arrayOf(
      is.oneOf(
        'lock',
        'write',
        'open',
        'list',
        'close',
        'remove',
        'link',
        'read',
        'stat',
        'sync',
        'append',
        'allocate',
        'truncate',
        'createDirectory',
        'rename',
        'removeDirectory',
        'syncDirectory',
        'diskSpace',
        'size',
      ),
    ),
    is.oneOf(
      'lock',
      'write',
      'open',
      'list',
      'close',
      'remove',
      'link',
      'read',
      'stat',
      'sync',
      'append',
      'allocate',
      'truncate',
      'createDirectory',
      'rename',
      'removeDirectory',
      'syncDirectory',
      'diskSpace',
      'size',
    ),
  ),
  path: is.optional(is.anyObject),
  nth: is.optional(is.anyNumber),
  times: is.optional(is.anyNumber),
  probability: is.optional(is.anyNumber),
  fault: faultCheck,
})
