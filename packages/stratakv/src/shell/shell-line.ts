import type { KeyRangeInput } from '@stratakv/client'
import { parseKey, parsePrefix } from '@stratakv/dashboard/internal'

/** A word and its offset in the line. */
interface Word {
  readonly text: string
  readonly start: number
}

/**
 * Splits a line into words as a Unix shell does: quoted text is one word, even if it contains spaces. Backslashes are
 * kept, because they start escape sequences in keys. A tuple or a JSON object is one word without quotes. A value that is
 * put to a tuple key keeps its double quotes, because it is a JSON string.
 */
export function splitWords(line: string): Word[] {
  const wordPattern = /"((?:[^"\\]|\\.)*)"?|'([^']*)'?|\S+/g
  const words: Word[] = []
  for (let match = wordPattern.exec(line); match !== null; match = wordPattern.exec(line)) {
    const { 1: double, 2: single, index: start } = match
    if (/[[{]/.test(line[start]!))
      wordPattern.lastIndex = endOfBrackets(line, start) ?? (line[start] === '[' ? line.length : wordPattern.lastIndex)
    const isJsonValue =
      words[0]?.text === 'put' &&
      words.some(({ text }) => text.startsWith('[')) &&
      !['--file', '--ttl'].includes(words.at(-1)!.text)
    const unquoted = single ?? (isJsonValue ? undefined : double?.replaceAll('\\"', '"'))
    words.push({ text: unquoted ?? line.slice(start, wordPattern.lastIndex), start })
  }
  return words
}

/** Returns the end of the word in which the bracket at `start` is closed, or `undefined` if it is never closed. */
function endOfBrackets(line: string, start: number): number | undefined {
  let depth = 0
  for (const { 0: token, index } of line.slice(start).matchAll(/"(?:[^"\\]|\\.)*"|[[\]{}]|\s|$/g)) {
    if (token === '[' || token === '{') depth++
    else if (token === ']' || token === '}') depth--
    else if (depth <= 0 && token.trim() === '') return start + index
  }
  return undefined
}

/** The word being completed: a command if it is first on the line, otherwise a key. */
export interface PartialWord {
  readonly kind: 'command' | 'key'
  readonly text: string
  /** The word as it was typed, with its quotes. */
  readonly rawText: string
}

export function parsePartialWord(line: string): PartialWord {
  const words = splitWords(line)
  const last = words.at(-1)
  const rawText = last === undefined ? '' : line.slice(last.start)
  const isQuoted = /^["']/.test(rawText)
  const isNewWord = last === undefined || (!isQuoted && /\s$/.test(line))
  if (isNewWord) return { kind: last === undefined ? 'command' : 'key', text: '', rawText: '' }
  return { kind: words.length === 1 ? 'command' : 'key', text: last.text, rawText }
}

/** Returns a range that contains all completions of a partly typed key. @throws the errors of `parseKey` */
export function completionRange(text: string): KeyRangeInput {
  if (!text.startsWith('[')) return parsePrefix(text)
  // An unfinished string is a prefix of the encoded key, once its terminating zero byte is removed.
  const isInString = text.replace(/"(?:[^"\\]|\\.)*"/g, '').includes('"')
  if (isInString) return { prefix: parseKey(`${text}"]`).subarray(0, -1) }
  return parsePrefix(`${text.replace(/,?[\w.+-]*$/, '')}]`)
}

/** Quotes a formatted key so that {@link splitWords} parses it as one word. */
export function quoteWord(text: string): string {
  if (text.startsWith('[')) return text
  return text === '' || /^\{|[\s"']/.test(text) ? `"${text.replaceAll('"', '\\"')}"` : text
}
