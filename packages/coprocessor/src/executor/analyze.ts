import type { Steps } from '@stratakv/core'
import { FieldBudget, KiB, type Random, randomFraction } from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import {
  type AnalyzeColumnsReq,
  AnalyzeColumnsResp,
  type AnalyzeIndexReq,
  AnalyzeIndexResp,
  AnalyzeReq,
  type RowSample,
} from '@stratakv/proto/tipb'
import { Cell, flag } from '../codec/datum.ts'
import { DatumWriter } from '../codec/datum-writer.ts'
import { valueTypeOf } from '../codec/field-type.ts'
import type { Pair } from '../codec/pair.ts'
import { indexValuesOffset, TableRow } from '../codec/row.ts'
import { malformed, required, unsupported } from '../errors.ts'
import { collationOf } from '../expression/collation.ts'
import { planNodeBytes } from '../expression/compiler.ts'
import { countBytes } from '../step-budget.ts'
import { FmSketch } from './fm-sketch.ts'
import type { ScanLoop, Task, TaskResult } from './scan-loop.ts'

/** Values of `AnalyzeType`. */
const indexType = 0
const fullSamplingType = 5
/** TiDB asks for 10,000. */
const maxSketchSize = 100_000
/** The approximate heap sizes of a hash in a sketch and of a value in a sample. */
const hashBytes = 40
const valueBytes = 200
/** TiDB's limit on the columns of an index. */
const maxGroupSize = 16
/** A row that is larger than this while it is copied counts against the store's quota. */
const smallRowBytes = KiB(256)

/** An analyze request, for statistics of version 2. TiDB builds the histograms itself, from the samples. */
export function analyzeTask({ data, ranges }: Request, random: Random): Task {
  const { tp, startTsFallback: startTs, colReq, idxReq } = AnalyzeReq.decode(data, new FieldBudget(200_000))
  const task = { startTs, ranges, reverse: false }
  if (Math.max(colReq?.sketchSize ?? 0, idxReq?.sketchSize ?? 0) > maxSketchSize)
    throw unsupported(`sketches of more than ${maxSketchSize} values`)
  if (tp === fullSamplingType) {
    const spec = required(colReq, 'the column request')
    return {
      ...task,
      kind: 'analyze_full_sampling',
      run: (loop) => sampleRows(spec, loop, random),
    }
  }
  if (tp === indexType && idxReq?.bucketSize === 1 && idxReq.cmsketchDepth === 0)
    return { ...task, kind: 'analyze_index', run: (loop) => countIndex(idxReq, loop) }
  throw unsupported('statistics of version 1: set tidb_analyze_version = 2')
}

function* sampleRows(spec: AnalyzeColumnsReq, loop: ScanLoop, random: Random): Steps<TaskResult> {
  const { columnsInfo, columnGroups, sampleSize, sampleRate } = spec
  countBytes(planNodeBytes * (columnsInfo.length + columnGroups.length))
  const row = new TableRow(columnsInfo, spec.primaryColumnIds)
  const columns = columnsInfo.map((info, offset) => ({
    read: row.reader(offset),
    collation: valueTypeOf(info) === 'string' ? collationOf(info.collation) : undefined,
  }))
  // The statistics of the single columns come first, and then those of the indexes.
  const groups = [...columns.map((_, offset) => [offset]), ...columnGroups.map(({ columnOffsets }) => columnOffsets)]
  if (groups.flat().some((offset) => columns[offset] === undefined)) throw malformed('a column group is out of range')
  if (groups.some(({ length }) => length > maxGroupSize)) throw malformed('a column group has too many columns')
  const statistics = groups.map((offsets) => ({
    offsets,
    nullCount: 0,
    size: 0,
    sketch: new FmSketch(spec.sketchSize),
  }))
  const writer = new DatumWriter()
  const sampler = sampleSize > 0 ? new Reservoir(sampleSize, loop) : undefined
  const samples: RowSample[] = []

  const visit = (pair: Pair) => {
    row.load(pair)
    if (loop.pairCount <= spec.sketchSize) loop.scan.charge(groups.length * hashBytes)

    let rowBytes = 0
    // A request can repeat a large column many times.
    const countCopy = (bytes: number) => {
      countBytes(bytes)
      rowBytes += bytes
      if (rowBytes < smallRowBytes) return
      loop.scan.charge(rowBytes)
      loop.scan.charge(-rowBytes)
    }

    const values = columns.map(({ read, collation }) => {
      const cell = read()
      writer.cell(cell)
      countCopy(writer.length)
      const datum = writer.take()
      if (collation === undefined || cell.flag === flag.null) return { datum, identity: datum }
      writer.string(collation.key(cell.string()))
      return { datum, identity: writer.take() }
    })

    for (const group of statistics) {
      for (const offset of group.offsets) {
        group.size += values[offset]!.datum.length - 1
        writer.raw(values[offset]!.identity)
      }
      countCopy(writer.length)
      if (writer.length === 1) group.nullCount++
      else group.sketch.add(writer.view())
      writer.length = 0
    }

    if (sampler === undefined && randomFraction(random) >= sampleRate) return true
    const sample = { row: values.map(({ datum }) => datum), weight: 0 }
    loop.scan.charge(sizeOf(sample))
    if (sampler === undefined) samples.push(sample)
    else sampler.add({ ...sample, weight: random.uint32() * 2 ** 21 + (random.uint32() >>> 11) })
    return true
  }
  yield* loop.run({ visit, workPerPair: 50 * groups.flat().length })
  const data = AnalyzeColumnsResp.encode({
    rowCollector: {
      samples: sampler?.samples() ?? samples,
      count: loop.pairCount,
      nullCounts: statistics.map(({ nullCount }) => nullCount),
      fmSketch: statistics.map(({ sketch }) => sketch.toMessage()),
      totalSize: statistics.map(({ size }) => size),
    },
  })
  return { data }
}

function sizeOf({ row }: RowSample): number {
  return row.reduce((sum, datum) => sum + datum.length + valueBytes, valueBytes)
}

/** Keeps the rows with the largest random weights. TiDB does the same with the rows of all regions. */
class Reservoir {
  readonly #capacity: number
  readonly #loop: ScanLoop
  readonly #samples: RowSample[] = []

  constructor(capacity: number, loop: ScanLoop) {
    this.#capacity = capacity
    this.#loop = loop
  }

  add(sample: RowSample): void {
    if (this.#samples.push(sample) >= 2 * this.#capacity) this.samples()
  }

  samples(): RowSample[] {
    this.#samples.sort((left, right) => right.weight - left.weight)
    for (const dropped of this.#samples.splice(this.#capacity)) this.#loop.scan.charge(-sizeOf(dropped))
    return this.#samples
  }
}

/** For an index on a prefix or a virtual column, whose values the samples lack, TiDB asks only for counts. */
function* countIndex({ numColumns, sketchSize }: AnalyzeIndexReq, loop: ScanLoop): Steps<TaskResult> {
  const sketch = new FmSketch(sketchSize)
  const cell = new Cell()
  let lowerBound: Uint8Array | undefined
  let upperBound: Uint8Array | undefined
  const visit = ({ key }: Pair) => {
    let end = indexValuesOffset
    for (let column = 0; column < numColumns; column++) end = cell.parse(key, end).end
    upperBound = key.slice(indexValuesOffset, end)
    lowerBound ??= upperBound
    sketch.add(upperBound)
    return true
  }
  yield* loop.run({ visit, workPerPair: 30 })
  const ndv = sketch.estimate
  const buckets = lowerBound && upperBound ? [{ count: loop.pairCount, lowerBound, upperBound, repeats: 1, ndv }] : []
  return { data: AnalyzeIndexResp.encode({ hist: { ndv, buckets }, collector: { fmSketch: sketch.toMessage() } }) }
}
