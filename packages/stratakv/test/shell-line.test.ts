import { expect, it } from 'vitest'
import { parsePartialWord, quoteWord, splitWords } from '../src/shell/shell-line.ts'

const textsOf = (line: string) => splitWords(line).map(({ text }) => text)

it('splits a line into words, preserving quoted spaces and key escapes', () => {
  expect(textsOf('  put  a\\x00b "two words" ')).toEqual(['put', 'a\\x00b', 'two words'])
  expect(textsOf(`put '"' "a \\"b\\""`)).toEqual(['put', '"', 'a "b"'])
  expect(textsOf('')).toEqual([])
})

it('round-trips every quoted key', () => {
  for (const key of ['city/ulm', 'two words', 'a "quote"', "it's", 'a\\x00b', ''])
    expect(textsOf(quoteWord(key))).toEqual([key])
})

it('identifies the word to complete', () => {
  expect(parsePartialWord('ge')).toEqual({ kind: 'command', text: 'ge', rawText: 'ge' })
  expect(parsePartialWord('get ')).toEqual({ kind: 'key', text: '', rawText: '' })
  expect(parsePartialWord('get ci')).toEqual({ kind: 'key', text: 'ci', rawText: 'ci' })
  expect(parsePartialWord('get "two wo')).toEqual({ kind: 'key', text: 'two wo', rawText: '"two wo' })
  expect(parsePartialWord('get ["two wo')).toMatchObject({ kind: 'key', text: '["two wo' })
  expect(parsePartialWord('')).toEqual({ kind: 'command', text: '', rawText: '' })
})

it('keeps a tuple or a JSON object in one word, and the quotes of a JSON string for a tuple key', () => {
  expect(textsOf('put ["a ]", 1] {"b": [1, 2]} --ttl 1h')).toEqual([
    'put',
    '["a ]", 1]',
    '{"b": [1, 2]}',
    '--ttl',
    '1h',
  ])
  expect(textsOf('put ["a"] "two \\"words\\""')).toEqual(['put', '["a"]', '"two \\"words\\""'])
  expect(textsOf('put ["a"] --file "my file"').at(-1)).toBe('my file')
  expect(textsOf('put {a b')).toEqual(['put', '{a', 'b'])
})
