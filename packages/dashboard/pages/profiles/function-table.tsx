import type { ChangedFunction, FunctionTotal } from '@stratakv/profiler/stacks'
import { useMemo, useState } from 'preact/hooks'
import { changeAddress } from '../shell/address.ts'
import { isFound } from './flame-layout.ts'
import type { ProfileAnswer } from './profile-analysis.ts'
import { changeText, type ValueKind, valueText } from './profile-words.ts'

interface FunctionTableProps {
  readonly answer: ProfileAnswer
  readonly kind: ValueKind
  readonly search: string
}

interface FunctionColumn {
  readonly title: string
  readonly help: string
  readonly value: (row: FunctionTotal & Partial<ChangedFunction>) => number
  /** Only set for the change columns, whose values are signed. */
  readonly isNoise?: (row: FunctionTotal & Partial<ChangedFunction>) => boolean
}

const self: FunctionColumn = { title: 'Self', help: 'Cost of the function itself', value: (row) => row.self }
const total: FunctionColumn = { title: 'Total', help: 'Cost including callees', value: (row) => row.total }
const changeColumns: readonly FunctionColumn[] = [
  {
    title: 'Self change',
    help: 'Change in the cost of the function itself',
    value: (row) => row.self - (row.selfBefore ?? 0),
    isNoise: (row) => row.isSelfNoise ?? false,
  },
  {
    title: 'Total change',
    help: 'Change in the cost including callees',
    value: (row) => row.total - (row.totalBefore ?? 0),
    isNoise: (row) => row.isNoise ?? false,
  },
]

const rowsAtFirst = 30

/** Lists all functions, aggregated over their callers. Clicking one highlights it in the flame graph. */
export function FunctionTable({ answer, kind, search }: FunctionTableProps) {
  const columns = answer.isCompared ? [changeColumns[0]!, changeColumns[1]!, self] : [self, total]
  const [sortTitle, setSortTitle] = useState<string>()
  const [rowCount, setRowCount] = useState(rowsAtFirst)
  const sorted = columns.find(({ title }) => title === sortTitle) ?? columns[0]!
  const rows = useMemo(() => {
    const found = answer.functions.filter((row) => search === '' || isFound(row, search))
    // Sort noise last, so that real changes come first.
    const weight = (row: FunctionTotal) => (sorted.isNoise?.(row) ? Number.NEGATIVE_INFINITY : sorted.value(row))
    return found.toSorted((left, right) => weight(right) - weight(left) || sorted.value(right) - sorted.value(left))
  }, [answer, search, sorted])
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll it
    <section class="scroll functions" aria-label="Functions" tabIndex={0}>
      <table>
        <caption class="unseen">Cost per function</caption>
        <thead>
          <tr>
            <th scope="col">Function</th>
            {columns.map(({ title, help }) => (
              <th key={title} scope="col" class="number" aria-sort={title === sorted.title ? 'descending' : 'none'}>
                <button type="button" class="functions-sort" title={help} onClick={() => setSortTitle(title)}>
                  {title}
                  {title === sorted.title ? ' ↓' : ''}
                </button>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, rowCount).map((row) => (
            <tr key={`${row.name} ${row.file}`}>
              <th scope="row">
                <button
                  type="button"
                  class="functions-name"
                  onClick={() => changeAddress({ search: search === row.name ? undefined : row.name, zoom: undefined })}
                >
                  {row.name}
                </button>
                <small class="quiet">{row.file}</small>
              </th>
              {columns.map(({ title, value, isNoise }) => (
                <td key={title} class={`number ${isNoise?.(row) ? 'functions-noise' : ''}`}>
                  {isNoise === undefined ? valueText(kind, value(row)) : changeText(kind, value(row))}
                  {isNoise?.(row) && <span class="unseen"> (noise)</span>}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > rowCount && (
        <button type="button" onClick={() => setRowCount(rowCount * 4)}>
          Show more
        </button>
      )}
      {rows.length === 0 && <p class="quiet">No matching functions.</p>}
    </section>
  )
}
