import { once } from 'node:events'
import { fetchClusterProblems, findReadinessObstacle, pdLostRunbook } from '@stratakv/client/internal/pd-http'
import { PdHttpStatusError, type PdStore } from '@stratakv/client/pd-http'
import { StrataError, textResponse } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import type { ModuleContext, ModuleRoute } from '@stratakv/server'
import type { InternalStore } from '@stratakv/server/internal'

/** Probes usually time out after a few seconds, and should still get the reason. */
const pdTimeoutMs = 2000

/**
 * `GET /ready` responds with 200 if the store can serve requests, and another node may be stopped. After a start, that takes
 * until the cluster can do without any other node. From then on only the store's own faults count, so that one lagging node
 * does not make all others unready: it is stopping, failed or removed, PD is unavailable, or PD reports it as lagging or in a
 * critical problem. The body has one line for each reason, and for each problem that does not affect readiness.
 */
export function readyRoute(
  { pdHttp, closing, clock }: Pick<ModuleContext, 'pdHttp' | 'closing' | 'clock'>,
  { raftStore, storeId }: Pick<InternalStore, 'raftStore' | 'storeId'>,
): ModuleRoute {
  /** Becomes `undefined` once, and stays so. */
  let startObstacle: string | undefined = 'PD has not been asked yet'
  let checking: Promise<void> | undefined

  /** Outlasts a probe if the cluster has many regions. The next probe then gets its result. */
  async function checkStart(): Promise<void> {
    try {
      const { state } = raftStore.health
      startObstacle = state === 'normal' ? await findReadinessObstacle(pdHttp, storeId) : `this store is ${state}`
    } catch (error) {
      startObstacle = errorMessage(error)
    }
  }

  async function findStartReasons(signal: AbortSignal): Promise<string[]> {
    if (startObstacle !== undefined) {
      checking ??= checkStart().finally(() => {
        checking = undefined
      })
      await Promise.race([checking, once(signal, 'abort')])
    }
    return startObstacle === undefined
      ? []
      : [`error: the cluster cannot do without another node yet: ${startObstacle}`]
  }

  async function isRemoved(signal: AbortSignal): Promise<boolean> {
    try {
      return (await pdHttp.get<PdStore>(`/store/${storeId}`, signal)).store.state_name === 'Tombstone'
    } catch (error) {
      if (error instanceof PdHttpStatusError && error.status === 404) return true
      throw error
    }
  }

  async function findReasons(): Promise<string[]> {
    if (closing.aborted) return ['error: the node is shutting down']
    if (raftStore.failure !== undefined) return ['error: the store has stopped after a failure: see its log']

    const abort = new AbortController()
    const timer = clock.after(pdTimeoutMs, () => abort.abort())
    try {
      const problems = (await fetchClusterProblems(pdHttp, abort.signal))?.problems ?? []
      if (await isRemoved(abort.signal)) return ['error: the store has been removed from the cluster']
      const reported = problems.map((problem) => {
        const isSevere = problem.severity === 'critical' || problem.type === 'replica-lagging'
        const isAffected = isSevere && problem.store_ids.includes(storeId)
        const sentences = [problem.message, problem.advice?.text, `See ${problem.runbook}`].filter(Boolean)
        return `${isAffected ? 'error' : 'warning'}: ${sentences.join(' ')}`
      })
      return [...(await findStartReasons(abort.signal)), ...reported]
    } catch (error) {
      if (!(error instanceof StrataError) && !abort.signal.aborted) throw error
      return [`error: PD is unreachable or has no leader. If its members will not return, see ${pdLostRunbook}`]
    } finally {
      timer.cancel()
    }
  }

  return {
    method: 'GET',
    path: '/ready',
    access: 'scrapers',
    async handle() {
      const reasons = await findReasons()
      const isReady = !reasons.some((reason) => reason.startsWith('error'))
      return textResponse(isReady ? 200 : 503, `${[isReady ? 'ready' : 'not ready', ...reasons].join('\n')}\n`)
    },
  }
}
