import { expect, it } from 'vitest'
import { formatTable } from '../src/table-format.ts'

it('aligns columns by their width in a terminal', () => {
  const rows = [
    ['漢字漢', '7', 'a\nb'],
    ['x', '123456', ''],
  ]
  expect(formatTable(['KEY', '>COUNT', 'NOTE'], rows)).toEqual([
    'KEY      COUNT  NOTE',
    '漢字漢       7  a',
    '                b',
    'x       123456',
  ])
})

it('prints only the headings if there are no rows', () => {
  expect(formatTable(['KEY', 'VALUE'], [])).toEqual(['KEY  VALUE'])
})
