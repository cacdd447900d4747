import { concatBytes, FieldBudget, type KeyRange, type Steps } from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import {
  DAGRequest,
  type Executor,
  type Projection,
  type Selection,
  SelectResponse,
  type TableScan,
} from '@stratakv/proto/tipb'
import type { Pair } from '../codec/pair.ts'
import { handleOffset, IndexRow, TableRow } from '../codec/row.ts'
import { malformed, required, StatementError, unsupported } from '../errors.ts'
import { Compiler } from '../expression/compiler.ts'
import { Evaluation, type EvaluationDeps } from '../expression/evaluation.ts'
import { truthGetter } from '../expression/to-number.ts'
import { AggregationSink } from './aggregation.ts'
import { chunkEncoder } from './chunk-encoder.ts'
import { ProjectedRow } from './projection.ts'
import type { ScanLoop, Task, TaskResult } from './scan-loop.ts'
import { Output, type Sink } from './sink.ts'
import { TopNSink } from './top-n.ts'

/** By `ExecType`, with the names that they have in TiKV's metrics. */
const executorNames = {
  0: 'table_scan',
  1: 'index_scan',
  2: 'selection',
  3: 'hash_aggr',
  4: 'top_n',
  5: 'limit',
  6: 'stream_aggr',
  11: 'projection',
} as const
/** An IN list of 100,000 values has about a million fields. */
const maxFields = 2_500_000
const encodeTypes = { datums: 0, chunks: 1 } as const
const littleEndian = 0
const zeroByte = Uint8Array.of(0)

function nameOf({ tp }: Executor) {
  const name = executorNames[tp as keyof typeof executorNames]
  if (name === undefined) throw unsupported(`the executor type ${tp}`)
  return name
}

/** True for an executor that handles each row by itself. */
const isStage = (executor: Executor) => nameOf(executor) === 'selection' || nameOf(executor) === 'projection'

function acceptsChunks({ encodeType, chunkMemoryLayout }: DAGRequest): boolean {
  return encodeType === encodeTypes.chunks && (chunkMemoryLayout?.endian ?? littleEndian) === littleEndian
}

interface Stage {
  /** Returns false if the current row is filtered out. */
  process(): boolean
  passedCount: number
}

/**
 * A DAG request: a scan, any number of Selections and Projections, and possibly a Limit, a TopN or an aggregation. It follows
 * TiKV's `tidb_query_executors`, except that most results are datums, which TiDB accepts in place of chunks.
 */
export class DagTask implements Task {
  readonly kind: Task['kind']
  readonly executors: readonly string[]
  readonly startTs: bigint
  readonly ranges: readonly KeyRange[]
  readonly reverse: boolean
  readonly #deps: EvaluationDeps
  readonly #request: Request
  readonly #dag: DAGRequest
  readonly #budget = new FieldBudget(maxFields)
  readonly #source: Omit<TableScan, 'tableId'>
  readonly #stages: readonly Executor[]
  readonly #last: Executor | undefined

  constructor(deps: EvaluationDeps, request: Request) {
    const dag = DAGRequest.decode(request.data, this.#budget)
    if (dag.isRpnExpr || dag.forceEncodeType) throw unsupported('is_rpn_expr and force_encode_type')
    const [first, ...rest] = dag.executors
    const scanName = nameOf(required(first, 'the scan'))
    if (scanName !== 'table_scan' && scanName !== 'index_scan') throw malformed('the first executor is not a scan')
    this.#last = rest.length > 0 && !isStage(rest.at(-1)!) ? rest.pop() : undefined
    const misplaced = rest.find((executor) => !isStage(executor))
    if (misplaced !== undefined) throw unsupported(`another executor after ${nameOf(misplaced)}`)
    const table = scanName === 'table_scan' ? required(first!.tblScan, 'the table scan') : undefined
    this.#source = table ?? required(first!.idxScan, 'the index scan')
    this.#deps = deps
    this.#request = request
    this.#dag = dag
    this.#stages = rest
    this.kind = table === undefined ? 'index' : 'select'
    this.executors = dag.executors.map(nameOf)
    this.startTs = dag.startTsFallback
    this.reverse = this.#source.desc
    this.ranges = table?.primaryColumnIds.length === 0 ? request.ranges.map(narrowToHandle) : request.ranges
  }

  *run(loop: ScanLoop): Steps<TaskResult> {
    try {
      return yield* this.#execute(loop)
    } catch (error) {
      if (!(error instanceof StatementError)) throw error
      const response = SelectResponse.create({ error: { code: error.mysqlCode, msg: error.message } })
      return { data: SelectResponse.encode(response), range: this.#pagedRange(undefined), isVolatile: true }
    }
  }

  *#execute(loop: ScanLoop): Steps<TaskResult> {
    const startedAt = loop.clock.now()
    const { columns, primaryColumnIds } = this.#source
    const row = new (this.kind === 'index' ? IndexRow : TableRow)(columns, primaryColumnIds)
    const evaluation = new Evaluation(this.#deps, this.#dag)
    const { stages, compiler } = this.#compileStages(new Compiler(row, evaluation, this.#budget))
    const output = new Output(loop)
    const sink = this.#createSink(compiler, output)
    const lastName = this.#last && nameOf(this.#last)
    const limit = lastName === 'limit' ? Number(required(this.#last!.limit, 'the limit').limit) : Infinity
    // The other executors return nothing before they have seen all rows.
    const isPaged = this.#request.pagingSize > 0 && (lastName === undefined || lastName === 'limit')
    const maxRows = isPaged ? Math.min(limit, this.#request.pagingSize) : limit
    let lastKey: Uint8Array | undefined
    const visit = (pair: Pair) => {
      row.load(pair)
      for (const stage of stages) {
        if (!stage.process()) return true
        stage.passedCount++
      }
      const remainingSteps = sink.add()
      if (output.rowCount < maxRows) return remainingSteps ?? true
      if (output.rowCount < limit) lastKey = new Uint8Array(pair.key)
      return false
    }
    const hasFilter = this.executors.includes('selection')
    const wantedCount = () => (hasFilter ? Infinity : maxRows - output.rowCount)
    // The size of the request stands for the number of columns and functions.
    const workPerPair = 10 + (this.#request.data.length >> 3)
    if (maxRows > 0) yield* loop.run({ visit, wantedCount, workPerPair })
    yield* loop.runWithPauses(sink.finish())

    const elapsedMs = loop.clock.now() - startedAt
    const rowCounts = [loop.pairCount, ...stages.map(({ passedCount }) => passedCount), output.rowCount]
    const summarize = (_: unknown, index: number) => ({
      timeProcessedNs: Math.round(1e6 * (index === 0 ? loop.readMs : elapsedMs)),
      numProducedRows: rowCounts[index],
      numIterations: loop.batchCount,
    })
    const data = SelectResponse.encode({
      error: undefined,
      chunks: output.chunks(),
      encodeType: output.encode === undefined ? encodeTypes.datums : encodeTypes.chunks,
      warnings: evaluation.warnings,
      warningCount: evaluation.warningCount,
      executionSummaries: this.#dag.collectExecutionSummaries ? this.executors.map(summarize) : [],
    })
    return { data, range: this.#pagedRange(lastKey), isVolatile: evaluation.isVolatile }
  }

  /** Also returns the compiler for the rows that leave the last stage. */
  #compileStages(scanCompiler: Compiler): { stages: Stage[]; compiler: Compiler } {
    const { evaluation } = scanCompiler
    let compiler = scanCompiler
    const compileSelection = ({ conditions }: Selection) => {
      const getters = conditions.map((expr) => truthGetter(compiler.compile(expr), evaluation))
      return () => getters.every((get) => get() === true)
    }
    const compileProjection = (projection: Projection) => {
      const row = new ProjectedRow(projection, compiler)
      compiler = new Compiler(row, evaluation, this.#budget)
      return () => {
        row.evaluate()
        return true
      }
    }
    const stages = this.#stages.map((executor) => ({
      process:
        nameOf(executor) === 'selection'
          ? compileSelection(required(executor.selection, 'the selection'))
          : compileProjection(required(executor.projection, 'the projection')),
      passedCount: 0,
    }))
    return { stages, compiler }
  }

  #createSink(compiler: Compiler, output: Output): Sink {
    const last = this.#last
    const { outputOffsets } = this.#dag
    const name = last === undefined ? 'limit' : nameOf(last)

    if (name === 'hash_aggr' || name === 'stream_aggr') {
      const spec = required(last!.aggregation, 'the aggregation')
      const sink = new AggregationSink(spec, name === 'stream_aggr', outputOffsets, compiler, output)
      // TiDB rounds a datum to the scale of its type, and the errors of the partial sums would add up. The choice must not
      // depend on the rows, because TiDB expects one format from all regions.
      if (compiler.hasQuotient && acceptsChunks(this.#dag))
        output.encode = chunkEncoder(sink.fields, compiler.evaluation)
      return sink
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
    const add = (): undefined => {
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
