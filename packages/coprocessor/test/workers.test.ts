// @module-tag slow
import { KiB, MiB, systemClock } from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import {
  AnalyzeColumnsReq,
  AnalyzeReq,
  ColumnInfo,
  Executor,
  Expr,
  FieldType,
  SelectResponse,
} from '@stratakv/proto/tipb'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type SignatureName, signatures } from '../src/functions/signatures.ts'
import { StepTooLargeError } from '../src/step-budget.ts'
import type { WorkerLimits } from '../src/worker/protocol.ts'
import { WorkerPool, type WorkerRequest } from '../src/worker/worker-pool.ts'
import { workerProgram } from '../src/worker/worker-program.ts'
import { resultValues } from './support/datums.ts'
import { type Pair, readRecordings, runInline, runOnPairs, scanOf } from './support/recording.ts'
import { column, hashAgg, int, row, select, text, varchar } from './support/requests.ts'

const fieldType = FieldType.create({ tp: 253, flag: 1 << 18, flen: -1, collate: -45 })
const call = (name: SignatureName, ...args: Expr[]) =>
  Expr.create({ tp: 10_000, sig: signatures[name], fieldType, children: args.map(Expr.encode) })
const project = (...exprs: Expr[]) => select({ executors: [Executor.create({ tp: 11, projection: { exprs } })] })
const json = (source: string) => call('CastStringAsJson', text(source))
const spaces = (count: number) => call('Space', int(count))
const endless = project(
  call('JsonExtractSig', json(`${'['.repeat(60)}${']'.repeat(60)}`), text(`$${'**[0]'.repeat(12)}.a`)),
)
const smallRows = [row(100, 1, 1, 'a')]

describe('the event loop', () => {
  const largeRows = [row(100, 1, 1, 'a'.repeat(MiB(6)))]
  const arrays = json(JSON.stringify(Array.from({ length: 1000 }, (_, at) => [at])))
  const colReq = AnalyzeColumnsReq.create({ columnsInfo: [ColumnInfo.create({ columnId: 2, tp: 15 })] })

  it.each([
    ['a large column', project(call('MD5', column(1, varchar())))],
    ['a large result of a function', project(call('MD5', spaces(MiB(1))))],
    ['many values of medium size', project(...Array(50).fill(spaces(KiB(10))))],
    ['long constants', project(call('InString', text('a'), ...Array(40).fill(text('a'.repeat(KiB(10))))))],
    ['many comparisons of one value', project(call('FieldString', spaces(KiB(50)), ...Array(500).fill(text('a'))))],
    ['many calls', project(...Array(10_000).fill(call('PI')))],
    ['many copies of a column', select({ outputOffsets: Array(10).fill(1) })],
    ['a path with many ways to match', endless],
    ['many edits of a document', project(call('JsonRemoveSig', arrays, ...Array(500).fill(text('$[0]'))))],
    [
      'a LIKE that almost matches everywhere',
      project(call('LikeSig', spaces(50_000), text(`%${' '.repeat(1000)}b%`), int(92))),
    ],
    ['a regular expression', project(call('RegexpLikeSig', text('a'), text('a{1000}')))],
    [
      'ANALYZE of a large column',
      { ...select(), tp: 104, data: AnalyzeReq.encode(AnalyzeReq.create({ tp: 5, colReq })) },
    ],
  ])('leaves %s to a worker', (_, request) => {
    expect(() => runInline(request, largeRows)).toThrow(StepTooLargeError)
  })

  it('returns a large row itself', async () => {
    expect((await runInline(select({ outputOffsets: [1] }), largeRows)).data.length).toBeGreaterThan(MiB(6))
  })

  it('refuses to make a huge response out of little data', () => {
    const pairs = Array.from({ length: 30 }, (_, id) => row(100, id, id, 'a'.repeat(KiB(10))))
    expect(() => runInline(select({ outputOffsets: Array(1000).fill(1) }), pairs)).toThrow(/twice the data/)
  })

  it('handles any number of small rows and groups itself', async () => {
    const pairs = Array.from({ length: 20_000 }, (_, id) => row(100, id, id, `row ${id}`))
    const request = select({ executors: [hashAgg({ groupBy: Array(10).fill(call('Reverse', column(1, varchar()))) })] })
    expect(resultValues((await runInline(request, pairs)).data)).toHaveLength(pairs.length)
  })
})

describe('a worker process', { tags: 'long' }, () => {
  function start(limits: Partial<WorkerLimits> = {}, program = workerProgram) {
    const pool = new WorkerPool(systemClock(), program, { maxStepMs: 600_000, maxMemoryBytes: MiB(512), ...limits })
    onTestFinished(() => pool.close())
    const run = (request: Request, pairs: readonly Pair[] = smallRows, options: Partial<WorkerRequest> = {}) =>
      pool.use({ timeoutMs: 600_000, signal: new AbortController().signal, ...options }, async (worker) =>
        worker.run(scanOf(await worker.parse(request, '6.1'), pairs)),
      )
    return { pool, run }
  }

  it('gives the same responses as the event loop', async () => {
    const { run } = start()
    const decode = ({ data }: { data: Uint8Array }) => ({
      ...SelectResponse.decode(new Uint8Array(data)),
      executionSummaries: [],
    })
    for (const { sql, request, pairs } of readRecordings().filter(({ request }) => request.tp === 103))
      expect(decode(await run(request, pairs)), sql).toEqual(decode(await runOnPairs(request, pairs)))
  })

  it.each([
    ['time', { maxStepMs: 500 }, endless, /500 ms of CPU time/],
    [
      'memory, which includes buffers',
      {},
      project(call('Concat', ...Array(200).fill(spaces(MiB(16))))),
      /MiB of memory/,
    ],
  ])('is killed at its limit of %s, and replaced', async (_, limits, request, message) => {
    const { run } = start(limits)
    await expect(run(request)).rejects.toThrow(message)
    expect(resultValues((await run(select())).data)).toEqual(['1'])
  })

  it('fails only its request if it crashes', async () => {
    const { run } = start({}, { script: 'process.exit(3)', execArgv: [] })
    await expect(run(select())).rejects.toMatchObject({ code: 'COPROCESSOR_WORKER_FAILED' })
  })

  it.each([
    ['one statement has many requests', { statementId: 1 }],
    ['many statements are long', {}],
  ])('is available for a short request while %s', async (_, options) => {
    const { run } = start()
    for (let count = 0; count < 4; count++) run(endless, smallRows, options).catch(() => {})
    expect(resultValues((await run(select())).data)).toEqual(['1'])
  })

  it('is awaited until the deadline, and is freed by a cancellation or by closing', async () => {
    const { pool, run } = start()
    const controller = new AbortController()
    const statementId = 1
    const cancelled = run(endless, smallRows, { statementId, signal: controller.signal }).catch(String)
    const closed = run(endless, smallRows, { statementId }).catch(String)
    const waiting = run(select(), smallRows, { statementId })
    await expect(run(select(), smallRows, { statementId, timeoutMs: 1 })).rejects.toThrow(/deadline is exceeded/)

    controller.abort()
    expect(await cancelled).toMatch(/cancelled/)
    expect(resultValues((await waiting).data)).toEqual(['1'])

    await pool.close()
    expect(await closed).toMatch(/shutting down/)
  })
})
