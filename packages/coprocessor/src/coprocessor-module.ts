import { KiB, type MaybePromise, MiB, type RangeScan, type RpcCall, runSteps } from '@stratakv/core'
import { type Request, Response } from '@stratakv/proto/coprocessor'
import { CommandPri, ExecDetailsV2, ScanDetailV2, TimeDetail } from '@stratakv/proto/kvrpcpb'
import { defineModule, keyTypes, type Module, type ModuleContext, type Store } from '@stratakv/server'
import { coprocessorMetrics } from './coprocessor-metrics.ts'
import { DataVersions } from './data-versions.ts'
import { CoprocessorError } from './errors.ts'
import { type ScanCounts, ScanLoop, type TaskPlan, type TaskResult } from './executor/scan-loop.ts'
import type { Dialect } from './expression/evaluation.ts'
import { limitSteps, StepTooLargeError } from './step-budget.ts'
import type { WorkerPool } from './worker/worker-pool.ts'

/** A larger plan is not even decoded on the event loop. This fits an IN list of about 10,000 numbers. */
const maxInlinePlanBytes = KiB(512)
const loggedCodes: readonly CoprocessorError['code'][] = ['COPROCESSOR_LIMIT_EXCEEDED', 'COPROCESSOR_WORKER_FAILED']

/** A decoded request, on the event loop or in a worker process. */
interface Execution {
  readonly task: TaskPlan
  /** Known at the latest when `run` has succeeded. */
  counts(): ScanCounts | undefined
  run(scan: RangeScan): MaybePromise<TaskResult>
}

const coprocessorKeys = {
  'server.end-point-request-max-handle-duration': keyTypes.online(
    keyTypes.duration('60s', '1ms', 'Time limit of a coprocessor request that does not set its own. TiDB sets one.'),
  ),
  'server.end-point-slow-log-threshold': keyTypes.online(
    keyTypes.duration('1s', '1ms', 'A coprocessor request that takes longer than this is logged.'),
  ),
} as const

/** A newer TiDB refuses to start on stores of version 6.1, so the operator has set the version. TiKV-CDC needs only 6.2. */
function dialectOf(advertisedVersion: string): Dialect {
  const [major = 0, minor = 0] = advertisedVersion.match(/\d+/g)!.map(Number)
  return major > 6 || (major === 6 && minor >= 3) ? '6.5' : '6.1'
}

async function openWorkerPool(node: Pick<ModuleContext, 'clock' | 'closing' | 'defer'>): Promise<WorkerPool> {
  const { WorkerPool } = await import('./worker/worker-pool.ts')
  const { workerProgram } = await import('./worker/worker-program.ts')
  const pool = new WorkerPool(node.clock, workerProgram)
  // A graceful shutdown would otherwise wait for the requests.
  node.closing.addEventListener('abort', () => void pool.close())
  node.defer(() => pool.close())
  return pool
}

/**
 * The module `coprocessor` serves `tikvpb.Tikv/Coprocessor` for TiDB. It runs table and index scans with filters,
 * projections, limits and partial aggregates, ANALYZE and checksums, with all functions that TiDB v6.1 pushes down to TiKV.
 * A request that it cannot evaluate exactly gets an error.
 *
 * @example
 * ```ts
 * import { coprocessor } from '@stratakv/coprocessor'
 * import { defaultModules, StorageNode } from '@stratakv/server'
 *
 * const node = await StorageNode.open({
 *   config: {
 *     'storage.engine': 'memory',
 *     'server.addr': '127.0.0.1:0',
 *     'embedded-pd.addr': '127.0.0.1:0',
 *   },
 *   modules: [...defaultModules(), coprocessor()],
 * })
 * const { pd } = await node.serve()
 * console.log(`tidb-server --store=tikv --path=${pd}`)
 * await node.close()
 * ```
 */
export function coprocessor(): Module<void> {
  return defineModule({
    name: 'coprocessor',
    config: coprocessorKeys,
    setup(node) {
      const { clock, config, logger, random } = node
      const metrics = coprocessorMetrics(node.telemetry)
      const versions = new DataVersions(random)
      node.intercept({ destroyRange: versions.destroyRange })
      let store: Store
      node.beforeStart((opened) => {
        store = opened
      })
      const dialect = dialectOf(config.current['server.advertise-version'])
      // A node without TiDB never needs the executors and their functions.
      let executors: typeof import('./executor/task.ts') | undefined
      let workers: Promise<WorkerPool> | undefined

      const execute = async (
        { task, counts, run }: Execution,
        request: Request,
        { signal, peer }: RpcCall,
        startedAt: number,
      ) => {
        const { context } = request
        const version = request.startTs || task.startTs
        const timeoutMs = config.current['server.end-point-request-max-handle-duration']
        const options = { context, version, ranges: task.ranges, reverse: task.reverse, timeoutMs, signal }

        let openedScan: RangeScan | undefined
        let waitMs = 0
        // Only a TiDB that keeps the range of a page with its rows enables the cache for one.
        const usesCache = request.isCacheEnabled && task.executors !== undefined
        const versionBase = versions.base
        let cacheLastVersion = 0

        try {
          const result = await store.scanRanges(options, async (scan) => {
            waitMs = clock.now() - startedAt
            const appliedIndex = usesCache ? await scan.appliedIndex() : undefined
            if (appliedIndex !== undefined) cacheLastVersion = versionBase + appliedIndex
            if (cacheLastVersion > 0 && cacheLastVersion === request.cacheIfMatchVersion) return undefined

            openedScan = scan
            const finished = await run(scan)
            // It has just been copied, and will be again when it is sent.
            if (finished.data.length > MiB(1)) await scan.pause()
            return finished
          })
          if (result === undefined) {
            metrics.recordCacheHit()
            return Response.create({ isCacheHit: true, cacheLastVersion })
          }

          const { data, range, isVolatile } = result
          const totalMs = clock.now() - startedAt
          const { pairCount, pairBytes } = counts()!
          metrics.recordSuccess(task, { waitMs, totalMs, keyCount: pairCount, responseBytes: data.length })

          const execDetailsV2 = ExecDetailsV2.create({
            timeDetail: TimeDetail.create({
              waitWallTimeMs: Math.round(waitMs),
              processWallTimeMs: Math.round(totalMs - waitMs),
            }),
            scanDetailV2: ScanDetailV2.create({
              processedVersions: pairCount,
              totalVersions: pairCount,
              processedVersionsSize: pairBytes,
            }),
          })
          const canBeCached = cacheLastVersion > 0 && !isVolatile && !openedScan!.mayHaveNewerData
          return Response.create({ data, range, execDetailsV2, cacheLastVersion, canBeCached })
        } finally {
          const durationMs = Math.round(clock.now() - startedAt)
          if (durationMs >= config.current['server.end-point-slow-log-threshold']) {
            const what = { kind: task.kind, regionId: context?.regionId, startTs: version, client: peer }
            logger.warn('slow coprocessor request', {
              ...what,
              durationMs,
              ranges: task.ranges.length,
              keys: counts()?.pairCount ?? 0,
            })
          }
        }
      }

      const executeInline = (request: Request, call: RpcCall, startedAt: number): Promise<Response> => {
        if (request.data.length > maxInlinePlanBytes) throw new StepTooLargeError()
        const task = executors!.parseTask(request, { clock, random, dialect, checksum: store.checksum })
        let loop: ScanLoop | undefined
        const run = (scan: RangeScan) => {
          loop = new ScanLoop(scan, clock)
          return runSteps(limitSteps(task.run(loop)))
        }
        return execute({ task, run, counts: () => loop }, request, call, startedAt)
      }

      const executeInWorker = async (request: Request, call: RpcCall, startedAt: number): Promise<Response> => {
        metrics.recordWorkerRequest()
        workers ??= openWorkerPool(node)
        const pool = await workers
        const maxMs =
          request.context?.maxExecutionDurationMs || config.current['server.end-point-request-max-handle-duration']
        const turn = {
          timeoutMs: startedAt + maxMs - clock.now(),
          signal: call.signal,
          statementId: request.startTs,
          isLowPriority: request.tp !== executors!.requestType.dag || request.context?.priority === CommandPri.Low,
        }
        return pool.use(turn, async (worker) => {
          const task = await worker.parse(request, dialect)
          let result: (TaskResult & ScanCounts) | undefined
          const run = async (scan: RangeScan) => (result = await worker.run(scan))
          return execute({ task, run, counts: () => result }, request, call, startedAt)
        })
      }

      node.commands({
        async coprocessor(request, call) {
          try {
            executors ??= await import('./executor/task.ts')
            const startedAt = clock.now()
            try {
              return await executeInline(request, call, startedAt)
            } catch (error) {
              if (!(error instanceof StepTooLargeError)) throw error
              // A request changes nothing, so it can start over.
              return await executeInWorker(request, call, startedAt)
            }
          } catch (error) {
            metrics.recordFailure(error)
            if (error instanceof CoprocessorError && loggedCodes.includes(error.code)) {
              const what = { regionId: request.context?.regionId, startTs: request.startTs, client: call.peer }
              logger.warn('coprocessor request failed', { ...what, reason: error.message })
            }
            throw error
          }
        },
      })
    },
  })
}
