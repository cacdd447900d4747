import { type ApiMode, serverConfig } from './api-mode.ts'
import { runProgram } from './child-program.ts'
import { runChecks, type Suite, type SuiteContext, withFreshNode } from './client-suites.ts'
import type { StrataNode } from './strata-node.ts'

export type Api = 'raw' | 'txn'

const threadCount = 32
const maxRunMs = 30 * 60_000
/**
 * Duration of the long transactional run. If client-go cannot refresh the GC safe point, it starts to fail after
 * roughly 90 s, and the first error is reported later still. The run must be long enough to expose that error.
 */
const longRunSeconds = 165

/** The operation mix of each standard YCSB workload. */
const workloads = {
  a: { read: 0.5, update: 0.5, readmodifywrite: 0 },
  b: { read: 0.95, update: 0.05, readmodifywrite: 0 },
  c: { read: 1, update: 0, readmodifywrite: 0 },
  f: { read: 0.5, update: 0, readmodifywrite: 0.5 },
} as const

type Workload = keyof typeof workloads

/** The summary that go-ycsb prints on exit. */
export interface YcsbOutcome {
  /** Operations per second across all operation types. */
  readonly opsPerSecond: number
  readonly operationCount: number
  readonly seconds: number
  /** One line per failed operation. */
  readonly errors: readonly string[]
}

/** Parses the summary in go-ycsb's output. Returns `undefined` if there is none. */
export function parseOutcome(lines: readonly string[]): YcsbOutcome | undefined {
  const total = lines.findLast((line) => line.startsWith('TOTAL'))
  const [, seconds, count, ops] = /Takes\(s\): ([\d.]+), Count: (\d+), OPS: ([\d.]+)/.exec(total ?? '') ?? []
  if (seconds === undefined || count === undefined || ops === undefined) return undefined
  return {
    seconds: Number(seconds),
    operationCount: Number(count),
    opsPerSecond: Number(ops),
    errors: lines.filter((line) => line.startsWith('operation err:')),
  }
}

/**
 * Optimistic transactions may conflict on a row, and go-ycsb does not retry. Any other error is unexpected, as is every
 * error in raw mode.
 */
export function unexpectedErrors(api: Api, errors: readonly string[]): readonly string[] {
  return api === 'raw' ? errors : errors.filter((line) => !/write ?conflict/i.test(line))
}

interface YcsbStep {
  readonly check: string
  readonly command: 'load' | 'run'
  readonly properties: Readonly<Record<string, string | number>>
}

async function runYcsb(
  context: SuiteContext,
  node: StrataNode,
  suite: string,
  api: Api,
  step: YcsbStep,
): Promise<void> {
  const properties = {
    threadcount: threadCount,
    dataintegrity: 'true',
    readallfields: 'true',
    requestdistribution: 'uniform',
    // By default go-ycsb only counts failed operations and does not print their errors.
    silence: 'false',
    'tikv.pd': node.pdAddress,
    'tikv.type': api,
    ...step.properties,
  }
  const args = Object.entries(properties).map(([key, value]) => `${key}=${value}`)
  const { code, signal, lines, timedOut } = await runProgram(
    context.programs.get('goYcsb').command,
    [step.command, ...args],
    maxRunMs,
  )
  const check = `${suite}/${step.check}`
  const outcome = parseOutcome(lines)
  if (code !== 0 || !outcome) {
    const exitDescription = timedOut ? 'timed out' : `exited with ${signal ?? code}`
    context.reporter.fail(check, `go-ycsb ${exitDescription}: ${lines.slice(-3).join(' | ')}`)
    return
  }
  const unexpected = unexpectedErrors(api, outcome.errors)
  if (unexpected.length > 0) {
    context.reporter.fail(check, `${unexpected.length} failed operations, the first: ${unexpected[0]}`)
    return
  }
  const conflicts = outcome.errors.length > 0 ? `, ${outcome.errors.length} conflicts` : ''
  const seconds = outcome.seconds.toFixed(1)
  context.reporter.pass(
    check,
    `${outcome.operationCount} operations in ${seconds} s, ${outcome.opsPerSecond}/s${conflicts}`,
  )
}

function createRunStep(
  workload: Workload,
  recordCount: number,
  operationCount: number,
  targetOpsPerSecond?: number,
): YcsbStep {
  const { read, update, readmodifywrite } = workloads[workload]
  return {
    check: targetOpsPerSecond === undefined ? `run-${workload}` : `run-${workload}-${longRunSeconds}-seconds`,
    command: 'run',
    properties: {
      recordcount: recordCount,
      operationcount: operationCount,
      readproportion: read,
      updateproportion: update,
      readmodifywriteproportion: readmodifywrite,
      ...(targetOpsPerSecond === undefined ? {} : { target: targetOpsPerSecond }),
    },
  }
}

/**
 * Loads the records and runs the four workloads. A separate scan verifies the records before and after the workloads,
 * because go-ycsb counts a missing row as a successful read.
 */
function ycsbSuite(api: Api, apiMode?: ApiMode): Suite {
  const name = apiMode === undefined ? `ycsb-${api}` : `ycsb-${api}-${apiMode.version}`
  const apiModeArgs = apiMode === undefined ? [] : ['--api', apiMode.version]
  const apiModeProperties = apiMode === undefined ? {} : { 'tikv.apiversion': apiMode.version }
  return {
    name,
    languages: ['go'],
    ...(apiMode !== undefined && {
      fastSkipReason: 'ycsb-raw sends the same requests, and raw-head-v2-keyspace uses API V2',
    }),
    run: (context) =>
      withFreshNode(
        context.reporter,
        name,
        async (node) => {
          const recordCount = context.long ? 100_000 : 10_000
          const operationCount = context.long ? 100_000 : 2_000
          const verify = (stage: string): Promise<void> =>
            runChecks(context.reporter, `${name}/${stage}`, context.programs.get('clientsHead'), [
              'verify',
              ...['--pd', node.pdAddress, '--mode', api, '--records', String(recordCount), ...apiModeArgs],
            ])
          await runYcsb(context, node, name, api, {
            check: 'load',
            command: 'load',
            properties: { recordcount: recordCount, ...apiModeProperties },
          })
          await verify('after-load')
          for (const workload of Object.keys(workloads) as Workload[]) {
            const step = createRunStep(workload, recordCount, operationCount)
            await runYcsb(context, node, name, api, {
              ...step,
              properties: { ...step.properties, ...apiModeProperties },
            })
          }
          if (context.long && api === 'txn') {
            // Throttled to a rate that any machine sustains, so that the duration is predictable.
            const targetOpsPerSecond = 200
            await runYcsb(
              context,
              node,
              name,
              api,
              createRunStep('a', recordCount, targetOpsPerSecond * longRunSeconds, targetOpsPerSecond),
            )
          }
          await verify('after-runs')
          await node.stop()
          await node.restart()
          await verify('after-restart')
        },
        apiMode && { config: serverConfig(apiMode) },
      ),
  }
}

export const ycsbSuites: readonly Suite[] = [ycsbSuite('raw'), ycsbSuite('txn'), ycsbSuite('raw', { version: 'v2' })]
