import { concatBytes, FieldBudget, type KeyRange, type Steps, wait } from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import { DAGRequest, type Executor, SelectResponse, type TableScan } from '@stratakv/proto/tipb'
import type { Pair } from '../codec/pair.ts'
import { handleOffset, IndexRow, TableRow } from '../codec/row.ts'
import { malformed, required, StatementError, unsupported } from '../errors.ts'
import { Compiler } from '../expression/compiler.ts'
import { Evaluation } from '../expression/evaluation.ts'
import { truthGetter } from '../expression/operand.ts'
import { blacklistedNames, blacklistStoreType, looksLikeBlacklistLoad } from '../pushdown-blacklist.ts'
import { AggregationSink } from './aggregation.ts'
import type { ScanLoop, Task, TaskResult } from './scan-loop.ts'
import { Output, type Sink } from './sink.ts'
import { TopNSink } from './top-n.ts'

/** By `ExecType`, with the names that they have in TiKV's metrics. */
const executorNames = ['table_scan', 'index_scan', 'selection', 'hash_aggr', 'top_n', 'limit', 'stream_aggr'] as const
/** The `ExecType` that TiDB sends only if `tidb_opt_projection_push_down` is on. */
const projectionType = 11
/** An IN list of 100,000 values has about a million fields. */
const maxFields = 2_500_000
const zeroByte = Uint8Array.of(0)

function nameOf({ tp }: Executor): (typeof executorNames)[number] {
  if (tp === projectionType) throw unsupported('tidb_opt_projection_push_down')
  const name = executorNames[tp]
  if (name === undefined) throw unsupported(`the executor type ${tp}`)
  return name
}

/**
 * A DAG request: a scan, any number of Selections, and possibly a Limit, a TopN or an aggregation. It follows
 * TiKV's `tidb_query_executors`, except that results are always datums, which TiDB accepts in place of chunks.
 */
export class DagTask implements Task {
  readonly kind: Task['kind']
  readonly executors: readonly string[]
  readonly startTs: bigint
  readonly ranges: readonly KeyRange[]
  readonly reverse: boolean
  /** The ID of the scanned table, if the request may be the one with which TiDB loads its pushdown blacklist. */
  readonly blacklistCandidate: bigint | undefined
  /** Set this to add the blacklist's rows to the result. */
  isBlacklistLoad = false
  readonly #request: Request
  readonly #dag: DAGRequest
  readonly #budget = new FieldBudget(maxFields)
  readonly #source: Omit<TableScan, 'tableId'>
  readonly #selections: readonly Executor[]
  readonly #last: Executor | undefined

  constructor(request: Request) {
    const dag = DAGRequest.decode(request.data, this.#budget)
    if (dag.isRpnExpr || dag.forceEncodeType) throw unsupported('is_rpn_expr and force_encode_type')
    const [first, ...rest] = dag.executors
    const scanName = nameOf(required(first, 'the scan'))
    if (scanName !== 'table_scan' && scanName !== 'index_scan') throw malformed('the first executor is not a scan')
    this.#last = rest.length > 0 && nameOf(rest.at(-1)!) !== 'selection' ? rest.pop() : undefined
    const misplaced = rest.find((executor) => nameOf(executor) !== 'selection')
    if (misplaced !== undefined) throw unsupported(`another executor after ${nameOf(misplaced)}`)
    const table = scanName === 'table_scan' ? required(first!.tblScan, 'the table scan') : undefined
    this.#source = table ?? required(first!.idxScan, 'the index scan')
    this.#request = request
    this.#dag = dag
    this.#selections = rest
    this.kind = table === undefined ? 'index' : 'select'
    this.executors = dag.executors.map(nameOf)
    this.startTs = dag.startTsFallback
    this.reverse = this.#source.desc
    this.ranges = table?.primaryColumnIds.length === 0 ? request.ranges.map(narrowToHandle) : request.ranges
    const isCandidate =
      table !== undefined && dag.executors.length === 1 && looksLikeBlacklistLoad(table, request.ranges)
    this.blacklistCandidate = isCandidate && dag.outputOffsets.join() === '0,1' ? table.tableId : undefined
  }

  *run(loop: ScanLoop): Steps<TaskResult> {
    try {
      return yield* this.#execute(loop)
    } catch (error) {
      if (!(error instanceof StatementError)) throw error
      const response = SelectResponse.create({ error: { code: error.mysqlCode, msg: error.message } })
      return { data: SelectResponse.encode(response), range: this.#pagedRange(undefined) }
    }
  }

  *#execute(loop: ScanLoop): Steps<TaskResult> {
    const startedAt = loop.clock.now()
    const { columns, primaryColumnIds } = this.#source
    const row = new (this.kind === 'index' ? IndexRow : TableRow)(columns, primaryColumnIds)
    const evaluation = new Evaluation(this.#dag)
    const compiler = new Compiler(row, columns.length, evaluation, this.#budget)
    const filters = this.#selections.map(({ selection }) => ({
      conditions: required(selection, 'the selection').conditions.map((expr) =>
        truthGetter(compiler.compile(expr), evaluation),
      ),
      passedCount: 0,
    }))
    const output = new Output(loop.scan)
    const sink = this.#createSink(compiler, output)
    const lastName = this.#last && nameOf(this.#last)
    const limit = lastName === 'limit' ? Number(required(this.#last!.limit, 'the limit').limit) : Infinity
    // The other executors return nothing before they have seen all rows.
    const isPaged = this.#request.pagingSize > 0 && (lastName === undefined || lastName === 'limit')
    const maxRows = isPaged ? Math.min(limit, this.#request.pagingSize) : limit
    let lastKey: Uint8Array | undefined
    const visit = (pair: Pair) => {
      row.load(pair)
      for (const filter of filters) {
        for (const condition of filter.conditions) if (condition() !== true) return true
        filter.passedCount++
      }
      sink.add()
      if (output.rowCount < maxRows) return true
      if (output.rowCount < limit) lastKey = new Uint8Array(pair.key)
      return false
    }
    const wantedCount = () => (filters.length === 0 ? maxRows - output.rowCount : Infinity)
    // The size of the request stands for the number of columns and functions.
    const workPerPair = 10 + (this.#request.data.length >> 3)
    if (maxRows > 0) yield* loop.run({ visit, wantedCount, meter: evaluation, workPerPair })
    let stepCount = 0
    for (const _ of sink.finish()) if (++stepCount % 64 === 0) yield* wait(loop.scan.pause())
    if (this.isBlacklistLoad) writeBlacklist(output)

    const elapsedMs = loop.clock.now() - startedAt
    const rowCounts = [loop.pairCount, ...filters.map(({ passedCount }) => passedCount), output.rowCount]
    const summarize = (_: unknown, index: number) => ({
      timeProcessedNs: Math.round(1e6 * (index === 0 ? loop.readMs : elapsedMs)),
      numProducedRows: rowCounts[index],
      numIterations: loop.batchCount,
    })
    const data = SelectResponse.encode({
      error: undefined,
      chunks: output.chunks(),
      warnings: evaluation.warnings,
      warningCount: evaluation.warningCount,
      executionSummaries: this.#dag.collectExecutionSummaries ? this.executors.map(summarize) : [],
    })
    return { data, range: this.#pagedRange(lastKey) }
  }

  #createSink(compiler: Compiler, output: Output): Sink {
    const last = this.#last
    const { outputOffsets } = this.#dag
    const name = last === undefined ? 'limit' : nameOf(last)
    if (name === 'hash_aggr' || name === 'stream_aggr') {
      const spec = required(last!.aggregation, 'the aggregation')
      return new AggregationSink(spec, name === 'stream_aggr', outputOffsets, compiler, output)
    }
    const readers = outputOffsets.map((offset) => compiler.column(offset))
    const writeRow = () => {
      for (const read of readers) {
        output.writer.cell(read())
        output.checkRowSize()
      }
    }
    if (name === 'top_n') return new TopNSink(required(last!.topN, 'the TopN'), compiler, output, writeRow)
    if (name !== 'limit') throw malformed('only the first executor can be a scan')
    const add = () => {
      writeRow()
      output.endRow()
    }
    return { add, finish: () => [] }
  }

  /** @param lastKey the key at which the page is full, if there may be more */
  #pagedRange(lastKey: Uint8Array | undefined): KeyRange | undefined {
    const { pagingSize, ranges } = this.#request
    if (pagingSize === 0 || ranges.length === 0) return undefined
    const [start, end] = [ranges[0]!.start, ranges.at(-1)!.end]
    if (lastKey === undefined) return { start, end }
    return this.reverse ? { start: lastKey, end } : { start, end: concatBytes(lastKey, zeroByte) }
  }
}

/** An index lookup asks for each row as the range up to the next integer handle. A point read is much cheaper. */
function narrowToHandle(range: KeyRange): KeyRange {
  const { start, end } = range
  const last = handleOffset + 7
  if (start.length !== last + 1 || end.length !== last + 1 || end[last] !== start[last]! + 1) return range
  for (let at = last - 1; at >= 0; at--) if (start[at] !== end[at]) return range
  return { start, end: concatBytes(start, zeroByte) }
}

function writeBlacklist(output: Output): void {
  for (const name of blacklistedNames) {
    for (const text of [name, blacklistStoreType]) output.writer.string(Buffer.from(text))
    output.endRow()
  }
}
