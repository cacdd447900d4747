import Table from 'cli-table3'

const outerBorders = ['top', 'bottom'].flatMap((edge) => [edge, `${edge}-left`, `${edge}-mid`, `${edge}-right`])
const chars = Object.fromEntries([...outerBorders, 'left', 'left-mid', 'right', 'right-mid'].map((name) => [name, '']))

/** Formats rows as lines of aligned columns. Headings, if there are any, are underlined. */
export function formatColumns(
  rows: string[][],
  head: string[] = [],
  colAligns: Table.HorizontalAlignment[] = [],
): string[] {
  const table = new Table({
    head,
    colAligns,
    chars: { ...chars, mid: '-', 'mid-mid': '  ', middle: '  ' },
    style: { head: [], border: [], compact: true, 'padding-left': 0, 'padding-right': 0 },
  })
  table.push(...rows)
  return table
    .toString()
    .split('\n')
    .map((line) => line.trimEnd())
}
