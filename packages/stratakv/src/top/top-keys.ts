import { columnCountOf, type TopSelection, topTables } from './top-render.ts'

/** The initial selection: the store table, sorted by commands per second. */
export const defaultSelection: TopSelection = { table: 'stores', column: 1 }

export const topHelp = 'Tab or 1-4: stores, commands, regions, keyspaces   < >: sort column   q: quit'

/**
 * Splits terminal input into key presses. One chunk of input can contain several key presses if the user types quickly.
 * An arrow key is a three-character escape sequence.
 */
export function parseKeys(text: string): string[] {
  const keys: string[] = []
  for (let offset = 0; offset < text.length;) {
    const length = text.startsWith('\u001b[', offset) ? 3 : 1
    keys.push(text.slice(offset, offset + length))
    offset += length
  }
  return keys
}

/**
 * Returns the selection after a key press, or `quit` if the key exits the program. Unbound keys leave the selection
 * unchanged.
 */
export function handleKey(selection: TopSelection, key: string): TopSelection | 'quit' {
  const { table, column } = selection
  const shiftColumn = (delta: number) => {
    const columnCount = columnCountOf(table)
    return { table, column: (column + delta + columnCount) % columnCount }
  }

  switch (key) {
    case 'q':
    case '\u0003':
    case '\u0004':
      return 'quit'
    case '\t':
      return { table: topTables[(topTables.indexOf(table) + 1) % topTables.length]!, column: 1 }
    case '1':
    case '2':
    case '3':
    case '4':
      return { table: topTables[Number(key) - 1]!, column: 1 }
    case '>':
    case '\u001b[C':
      return shiftColumn(1)
    case '<':
    case '\u001b[D':
      return shiftColumn(-1)
    default:
      return selection
  }
}
