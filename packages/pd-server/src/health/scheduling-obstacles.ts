import type { StoreId } from '@stratakv/core'
import { emptyBytes } from '@stratakv/core'
import { defaultPdConfig, isSchedulingDenied, pdOptions } from '@stratakv/pd-scheduler/internal'
import { type ClusterSurvey, idsOf } from './cluster-survey.ts'
import type { Diagnosis, ProblemAction } from './problem.ts'
import type { SchedulingTask } from './progress-tracker.ts'

/** A setting that keeps PD from some of its work. */
export interface Obstacle {
  /** Completes "because". */
  readonly cause: string
  readonly blocks: readonly SchedulingTask[]
  /** Undoes it. */
  readonly action?: ProblemAction
  readonly storeIds?: readonly StoreId[]
}

/** The options whose value 0 or `false` stops a task. */
const essentialOptions = {
  leaderScheduleLimit: 'leader-balance',
  regionScheduleLimit: 'replica-balance',
  replicaScheduleLimit: 'repair',
  enableMakeUpReplica: 'repair',
  enableRemoveDownReplica: 'repair',
  enableReplaceOfflineReplica: 'repair',
} as const

const balancers: Readonly<Record<string, SchedulingTask>> = {
  'balance-leader-scheduler': 'leader-balance',
  'balance-region-scheduler': 'replica-balance',
}

const post = (path: string, body: Record<string, string | number>): ProblemAction => ({
  kind: 'pd-request',
  method: 'POST',
  path,
  body,
})

/** What has been switched off or paused. Temporary values, which import tools set, expire by themselves. */
export function findPauses({ pd, stores }: ClusterSurvey): Obstacle[] {
  const { schedulers, checkers } = pd.coordinator
  const options = (Object.keys(essentialOptions) as (keyof typeof essentialOptions)[])
    .filter((name) => !pd.placement[name] && !pd.settings.isTemporary(name))
    .map((name): Obstacle => {
      const { key } = pdOptions[name]
      const value = defaultPdConfig[name]
      const action = post('/config', { [key]: value === true ? 'true' : Number(value) })
      return { cause: `${key} is ${pd.placement[name]}`, blocks: [essentialOptions[name]], action }
    })
  const limits = (['add-peer', 'remove-peer'] as const).flatMap((type) =>
    idsOf(stores)
      .filter((id) => pd.storeLimit(id, type) === 0)
      .map((id): Obstacle => {
        const rate = defaultPdConfig[type === 'add-peer' ? 'addPeerPerMinute' : 'removePeerPerMinute']
        const action = post(`/store/${id}/limit`, { type, rate })
        const cause = `the ${type} limit of store ${id} is 0`
        return { cause, blocks: ['repair', 'replica-balance'], action, storeIds: [id] }
      }),
  )
  const pausedSchedulers = schedulers
    .list()
    .filter(({ activity }) => activity === 'paused')
    .map(({ name }): Obstacle => {
      const action = post(`/schedulers/${encodeURIComponent(name)}`, { delay: 0 })
      return { cause: `${name} is paused`, blocks: name in balancers ? [balancers[name]!] : [], action }
    })
  const pausedCheckers = ['joint-state', pd.placement.enablePlacementRules ? 'rule' : 'replica']
    .filter((name) => checkers.isPaused(name))
    .map((name): Obstacle => {
      const action = post(`/checker/${name}`, { delay: 0 })
      return { cause: `the ${name} checker is paused`, blocks: ['repair'], action }
    })
  return [...options, ...limits, ...pausedSchedulers, ...pausedCheckers]
}

/** Choices that are valid as long as PD's work gets done. */
function findRestrictions({ pd }: ClusterSurvey): Obstacle[] {
  const names = pd.coordinator.schedulers.list().map(({ name }) => name)
  const found = Object.entries(balancers)
    .filter(([name]) => !names.includes(name))
    .map(
      ([name, task]): Obstacle => ({
        cause: `${name} has been removed`,
        blocks: [task],
        action: post('/schedulers', { name }),
      }),
    )

  const blocks = Object.values(balancers)
  const { tolerantSizeRatio } = pd.placement
  if (tolerantSizeRatio >= 1 / 2) {
    const { key } = pdOptions.tolerantSizeRatio
    found.push({ cause: `${key} is ${tolerantSizeRatio}`, blocks, action: post('/config', { [key]: 0 }) })
  }
  for (const name of Object.keys(essentialOptions) as (keyof typeof essentialOptions)[]) {
    if (pd.placement[name] || !pd.settings.isTemporary(name)) continue
    const cause = `a client, such as an import tool, keeps ${pdOptions[name].key} at ${pd.placement[name]}`
    found.push({ cause, blocks: [essentialOptions[name]] })
  }
  const { labels } = pd.coordinator.currentView()
  if (pd.regions.scan(emptyBytes, emptyBytes, 0).some(({ region }) => isSchedulingDenied(region, labels)))
    found.push({ cause: 'regions have the label schedule=deny (see /pd/api/v1/config/region-label/rules)', blocks })
  return found
}

/** Names what keeps PD from a task, with the request that undoes the first of it. `undefined` if nothing known does. */
export function explainDelay(
  survey: ClusterSurvey,
  task: SchedulingTask,
): Pick<Diagnosis, 'advice' | 'action'> | undefined {
  const obstacles = [...findPauses(survey), ...findRestrictions(survey)].filter(({ blocks }) => blocks.includes(task))
  if (obstacles.length === 0) return undefined
  const advice = `Waiting does not help, because ${obstacles.map(({ cause }) => cause).join(', and ')}. Undo that.`
  return { advice, action: obstacles[0]!.action ?? { kind: 'inspect' } }
}
