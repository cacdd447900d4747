import { type RpcCall, runSteps, ServerIsBusyError } from '@stratakv/core'
import { type Request, Response } from '@stratakv/proto/coprocessor'
import { ExecDetailsV2, ScanDetailV2, TimeDetail } from '@stratakv/proto/kvrpcpb'
import { defineModule, keyTypes, type Module, type Store } from '@stratakv/server'
import { coprocessorMetrics } from './coprocessor-metrics.ts'
import { DataVersions } from './data-versions.ts'
import { DagTask } from './executor/dag.ts'
import { ScanLoop, type Task } from './executor/scan-loop.ts'
import { parseTask } from './executor/task.ts'
import { isBlacklistTable } from './pushdown-blacklist.ts'

const coprocessorKeys = {
  'server.end-point-request-max-handle-duration': keyTypes.online(
    keyTypes.duration('60s', '1ms', 'Time limit of a coprocessor request that does not set its own. TiDB sets one.'),
  ),
  'server.end-point-slow-log-threshold': keyTypes.online(
    keyTypes.duration('1s', '1ms', 'A coprocessor request that takes longer than this is logged.'),
  ),
} as const

/**
 * The module `coprocessor` serves `tikvpb.Tikv/Coprocessor` for TiDB v6.1. It runs table and index scans with filters,
 * limits and partial aggregates, ANALYZE and checksums. It tells TiDB to evaluate all other functions itself, so TiDB
 * needs no settings. A request that it cannot evaluate exactly gets an error.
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
      let client: ReturnType<Store['createClient']> | undefined
      node.beforeStart((opened) => {
        store = opened
        node.defer(() => client?.close())
      })

      const identifyBlacklist = async (task: DagTask, tableId: bigint) => {
        client ??= store.createClient()
        task.isBlacklistLoad = await isBlacklistTable(client, tableId).catch((error) => {
          // TiDB retries this error. It must not start without the blacklist.
          throw new ServerIsBusyError(`failed to read TiDB's schema: ${String(error)}`)
        })
      }

      const execute = async (task: Task, request: Request, { signal, peer }: RpcCall): Promise<Response> => {
        const startedAt = clock.now()
        if (task instanceof DagTask && task.blacklistCandidate !== undefined)
          await identifyBlacklist(task, task.blacklistCandidate)
        const { context } = request
        const version = request.startTs || task.startTs
        const timeoutMs = config.current['server.end-point-request-max-handle-duration']
        const options = { context, version, ranges: task.ranges, reverse: task.reverse, timeoutMs, signal }
        let loop: ScanLoop | undefined
        let waitMs = 0
        // TiDB keeps no range with a cached result, so it could not continue after a page.
        const usesCache = request.isCacheEnabled && task instanceof DagTask && request.pagingSize === 0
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
          const { data, range } = result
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
          const canBeCached = cacheLastVersion > 0 && !loop!.scan.mayHaveNewerData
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
            return await execute(parseTask(request, { random, checksum: store.checksum }), request, call)
          } catch (error) {
            metrics.recordFailure(error)
            throw error
          }
        },
      })
    },
  })
}
