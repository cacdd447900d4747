import { codePointAt, sequenceLength } from '../codec/text.ts'
import { countScanned } from '../step-budget.ts'
import type { Collation } from './collation.ts'

const anyCharacter = -1
/** Added to a byte that is not part of a valid character, which puts it above all code points and weights. */
const invalidByteBase = 0x110000
const maxShortAttemptLength = 32

/** Allocating an array for each row would cost more than the match. */
const scratch = new Int32Array(1024)

/**
 * Splits a binary string into bytes, and text into code points. In text, a byte that is not valid UTF-8 is a character
 * of its own: as U+FFFD, it would match every other such byte. The result is valid until the next call.
 */
function charactersOf(text: Uint8Array, { isBinary }: Collation): Int32Array {
  const result = text.length <= scratch.length ? scratch : new Int32Array(text.length)
  if (isBinary) {
    result.set(text)
    return result.subarray(0, text.length)
  }
  let count = 0
  for (let at = 0; at < text.length; at++) {
    const first = text[at]!
    result[count++] = first < 0x80 ? first : invalidByteBase + first
    if (first < 0x80) continue
    const length = sequenceLength(first)
    const codePoint = codePointAt(text, at, length)
    if (codePoint < 0) continue
    result[count - 1] = codePoint
    at += length - 1
  }
  return result.subarray(0, count)
}

/** A pattern of LIKE, as the segments between its `%` signs. */
export class LikePattern {
  readonly #collation: Collation
  readonly #segments: number[][] = [[]]

  constructor(pattern: Uint8Array, escapeCharacter: number, collation: Collation) {
    this.#collation = collation
    const characters = charactersOf(pattern, collation)
    for (let at = 0; at < characters.length; at++) {
      const character = characters[at]!
      const segment = this.#segments.at(-1)!
      // At the end of the pattern, the escape character stands for itself.
      if (character === escapeCharacter) segment.push(this.#classOf(characters[++at] ?? character))
      else if (character === 0x25) this.#segments.push([])
      else if (character !== 0x5f) segment.push(this.#classOf(character))
      // `%_` is the same as `_%`, which is not retried at every position.
      else if (segment.length === 0 && this.#segments.length > 1) this.#hoistWildcard()
      else segment.push(anyCharacter)
    }
  }

  matches(text: Uint8Array): boolean {
    const segments = this.#segments
    const prefix = segments[0]!
    // Most rows fail within their first bytes, so the prefix is compared before the whole text is decoded.
    for (let at = 0; at < prefix.length && text[at]! < 0x80; at++) {
      if (prefix[at] !== anyCharacter && prefix[at] !== this.#classOf(text[at]!)) return false
    }
    const classes = charactersOf(text, this.#collation)
    for (let at = 0; at < classes.length; at++) classes[at] = this.#classOf(classes[at]!)
    const suffix = segments.at(-1)!
    if (segments.length === 1) return classes.length === prefix.length && this.#matchesAt(classes, 0, prefix)
    const end = classes.length - suffix.length
    if (end < prefix.length || !this.#matchesAt(classes, 0, prefix) || !this.#matchesAt(classes, end, suffix))
      return false
    // The earliest match of each segment leaves the most room for the others.
    let at = prefix.length
    for (let index = 1; index < segments.length - 1; index++) {
      const segment = segments[index]!
      while (at + segment.length <= end && !this.#matchesAt(classes, at, segment)) at++
      at += segment.length
      if (at > end) return false
    }
    return true
  }

  #classOf(character: number): number {
    return character < invalidByteBase ? this.#collation.likeClass(character) : character
  }

  #hoistWildcard(): void {
    while (this.#segments.length > 2 && this.#segments.at(-2)!.length === 0) this.#segments.pop()
    this.#segments.at(-2)!.push(anyCharacter)
  }

  #matchesAt(classes: Int32Array, start: number, segment: readonly number[]): boolean {
    let at = 0
    while (at < segment.length && (segment[at] === classes[start + at] || segment[at] === anyCharacter)) at++
    // A short attempt at each position is linear in the text, which has been counted.
    if (at > maxShortAttemptLength) countScanned(at)
    return at === segment.length
  }
}
