import { type RpcCall, runSteps } from '@stratakv/core'
import { type Request, Response } from '@stratakv/proto/coprocessor'
import { ExecDetailsV2, ScanDetailV2, TimeDetail } from '@stratakv/proto/kvrpcpb'
import { defineModule, keyTypes, type Module, type Store } from '@stratakv/server'
import { coprocessorMetrics } from './coprocessor-metrics.ts'
import { DataVersions } from './data-versions.ts'
import { ScanLoop, type Task } from './executor/scan-loop.ts'
import type { Dialect } from './expression/evaluation.ts'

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

/**
 * The module `coprocessor` serves `tikvpb.Tikv/Coprocessor` for TiDB. It runs table and index scans with filters,
 * projections, limits and partial aggregates, ANALYZE and checksums, with all functions that TiDB v6.1 pushes down to TiKV.
 * A request that it cannot evaluate exactly gets an error.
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

      const execute = async (task: Task, request: Request, { signal, peer }: RpcCall): Promise<Response> => {
        const startedAt = clock.now()
        const { context } = request
        const version = request.startTs || task.startTs
        const timeoutMs = config.current['server.end-point-request-max-handle-duration']
        const options = { context, version, ranges: task.ranges, reverse: task.reverse, timeoutMs, signal }
        let loop: ScanLoop | undefined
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
            loop = new ScanLoop(scan, clock)
            return runSteps(task.run(loop))
          })
          if (result === undefined) {
            metrics.recordCacheHit()
            return Response.create({ isCacheHit: true, cacheLastVersion })
          }
          const { data, range, isVolatile } = result
          const totalMs = clock.now() - startedAt
          const { pairCount, pairBytes } = loop!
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
          const canBeCached = cacheLastVersion > 0 && !isVolatile && !loop!.scan.mayHaveNewerData
          return Response.create({ data, range, execDetailsV2, cacheLastVersion, canBeCached })
        } finally {
          const durationMs = Math.round(clock.now() - startedAt)
          if (durationMs >= config.current['server.end-point-slow-log-threshold']) {
            const what = { kind: task.kind, regionId: context?.regionId, startTs: version, client: peer }
            logger.warn('slow coprocessor request', {
              ...what,
              durationMs,
              ranges: task.ranges.length,
              keys: loop?.pairCount ?? 0,
            })
          }
        }
      }

      node.commands({
        async coprocessor(request, call) {
          try {
            executors ??= await import('./executor/task.ts')
            const task = executors.parseTask(request, { clock, random, dialect, checksum: store.checksum })
            return await execute(task, request, call)
          } catch (error) {
            metrics.recordFailure(error)
            throw error
          }
        },
      })
    },
  })
}
