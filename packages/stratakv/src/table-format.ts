import Table from 'cli-table3'

const borderCharNames = ['top', 'bottom'].flatMap((edge) => [edge, `${edge}-left`, `${edge}-mid`, `${edge}-right`])
const noBorders = Object.fromEntries(
  [...borderCharNames, 'left', 'left-mid', 'mid', 'mid-mid', 'right', 'right-mid'].map((charName) => [charName, '']),
)

/**
 * Formats a table without borders as lines without trailing spaces. Columns are aligned by their width in a terminal,
 * and a cell may have several lines.
 *
 * @param headings a heading that begins with `>` right-aligns its column; the `>` is not shown
 */
export function formatTable(headings: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const table = new Table({
    head: headings.map((heading) => heading.replace(/^>/, '')),
    colAligns: headings.map((heading) => (heading.startsWith('>') ? 'right' : 'left')),
    chars: { ...noBorders, middle: '  ' },
    style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
  })
  for (const row of rows) table.push([...row])
  return table
    .toString()
    .split('\n')
    .map((line) => line.trimEnd())
}
