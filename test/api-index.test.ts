import { join } from 'node:path'
import { expect, it } from 'vitest'

const { categorize, firstSentence } = await import(join(import.meta.dirname, '../tools/site/categorize.mjs'))

const error = { name: 'ConflictError', file: 'txn/commit.ts', isError: true }
const commit = { name: 'commit', file: 'txn/commit.ts' }
const snapshot = { name: 'Snapshot', file: 'txn/snapshot.ts' }
const begin = { name: 'begin', file: 'txn/snapshot.ts' }

it('an API index prefers a name to a path and a longer path to a shorter one, and lists errors last', () => {
  expect(categorize({ Writes: 'begin txn/*', Reads: 'txn/snapshot.ts' }, [error, commit, snapshot, begin])).toEqual({
    categories: [
      ['Writes', [begin, commit]],
      ['Reads', [snapshot]],
      ['Errors', [error]],
    ],
    problems: [],
  })
})

it('an API index reports an export without a category, a missing start and a stale selector', () => {
  expect(categorize({ Reads: 'txn/snapshot.ts scan' }, [commit, snapshot]).problems).toEqual([
    'commit (txn/commit.ts) has no category',
    'the first selector must be the name that a user starts with',
    '"scan" selects nothing',
  ])
})

it('a summary is the first sentence of a comment', () => {
  const text = (content: string) => ({ kind: 'text', text: content })
  const start = [text('A key of 6.1, e.g. '), { kind: 'code', text: '`a. b`' }]
  expect(firstSentence([...start, text('.\nIt is short.')])).toEqual([...start, text('.')])
  expect(firstSentence([text('A key.'), text('\n\nSee more.')])).toEqual([text('A key.')])
  expect(firstSentence([text('The modes:\n- one')])).toEqual([text('The modes.')])
})
