/** A word and its offset in the line. */
interface Word {
  readonly text: string
  readonly start: number
}

const wordPattern = /"((?:[^"\\]|\\.)*)"?|'([^']*)'?|\S+/g

/**
 * Splits a line into words as a Unix shell does: quoted text is one word, even if it contains spaces. Backslashes are
 * kept, because they start escape sequences in keys.
 */
export function splitWords(line: string): Word[] {
  return [...line.matchAll(wordPattern)].map(({ 0: plain, 1: double, 2: single, index }) => ({
    text: double?.replaceAll('\\"', '"') ?? single ?? plain,
    start: index,
  }))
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

/** Quotes `text` so that {@link splitWords} parses it as one word. */
export function quoteWord(text: string): string {
  return text === '' || /[\s"']/.test(text) ? `"${text.replaceAll('"', '\\"')}"` : text
}
