import { collectEntries, useStoreResponses } from '../data/store-responses.ts'
import { formatBytes, formatCount } from '../ui/number-format.ts'
import { Panel } from '../ui/panel.tsx'
import { Table } from '../ui/table.tsx'

/** An entry of the response to `GET /keyspaces`. */
interface KeyspaceReport {
  readonly name: string
  readonly requests: number
  readonly read_bytes: number
  readonly written_bytes: number
  readonly rejections: number
  readonly size_bytes: number
}

/** Shows nothing until a keyspace has had a request, so not with API V1. */
export function KeyspacesPanel() {
  const responses = useStoreResponses<{ readonly keyspaces: readonly KeyspaceReport[] }>('keyspaces')
  const reports = collectEntries(responses.value ?? [], ({ keyspaces }) => keyspaces)
  if (reports.length === 0) return null
  const valuesOf = (name: string, field: Exclude<keyof KeyspaceReport, 'name'>) =>
    reports.flatMap((report) => (report.name === name ? [report[field]] : []))
  const total = (...args: Parameters<typeof valuesOf>) => valuesOf(...args).reduce((sum, value) => sum + value, 0)
  const names = [...new Set(reports.map(({ name }) => name))]
  return (
    <Panel title="Keyspaces" data={responses}>
      {() => (
        <>
          <Table
            caption="Usage by keyspace"
            columns={[
              { title: 'Keyspace', cell: (name) => name },
              { title: 'Size', cell: (name) => formatBytes(Math.max(...valuesOf(name, 'size_bytes'))), isNumber: true },
              { title: 'Requests', cell: (name) => formatCount(total(name, 'requests')), isNumber: true },
              { title: 'Read', cell: (name) => formatBytes(total(name, 'read_bytes')), isNumber: true },
              { title: 'Written', cell: (name) => formatBytes(total(name, 'written_bytes')), isNumber: true },
              { title: 'Rejected', cell: (name) => formatCount(total(name, 'rejections')), isNumber: true },
            ]}
            rows={names.sort((left, right) => total(right, 'requests') - total(left, 'requests'))}
            keyOf={(name) => name}
            emptyText=""
          />
          <p class="muted">Totals since each store started. Sizes are approximate, and of one replica.</p>
        </>
      )}
    </Panel>
  )
}
