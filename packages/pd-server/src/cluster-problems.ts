import { ClusterSurvey, idsOf } from './health/cluster-survey.ts'
import { checkData } from './health/data-checks.ts'
import { checkNodes } from './health/node-checks.ts'
import { type ClusterProblem, type Diagnosis, type ProblemAction, problemTypes } from './health/problem.ts'
import { checkProgress, measureWork } from './health/progress-checks.ts'
import { checkRegions } from './health/region-checks.ts'
import { checkScheduling } from './health/scheduling-checks.ts'
import { checkSlowDisks } from './health/slow-disk-checks.ts'
import { addressOf } from './member/member-info.ts'
import type { DriverChecks, EmbeddedPlacementDriver } from './placement-driver.ts'

const typeOrder: readonly string[] = Object.keys(problemTypes)

/**
 * Finds the problems of the cluster, most severe first. This is the only definition of its health: `doctor`,
 * `pd status`, the dashboard, `/ready` and the alert rules all show the result.
 *
 * The verdict rests on properties that are checked directly, whatever breaks them: every region survives the loss of any
 * one node, nodes stay up, and repair, balancing and GC make progress. The other checks name known causes, or warn earlier.
 *
 * It reads only what PD has in memory, and time only from PD's clock. It scans all regions if a store is down or
 * replicas lag or are missing, and with custom placement rules.
 */
export function findClusterProblems(pd: EmbeddedPlacementDriver): ClusterProblem[] {
  const survey = new ClusterSurvey(pd)
  return [checkNodes, checkSlowDisks, checkRegions, checkProgress, checkScheduling, checkData]
    .flatMap((check) => check(survey))
    .sort((left, right) => typeOrder.indexOf(left.type) - typeOrder.indexOf(right.type))
    .map((diagnosis) => toProblem(diagnosis, pd.clientUrls[0] ?? ''))
}

/** @internal */
export const driverChecks: DriverChecks = {
  measureWork: (pd) => measureWork(new ClusterSurvey(pd)),

  forcedRemovalObstacle(pd, id) {
    const survey = new ClusterSurvey(pd)
    const down = idsOf(survey.down.filter(({ meta }) => meta.state === 'up'))
    if (!survey.isUp(id) || pd.storeRecord(id)!.stats === undefined || down.length === 0) return undefined
    return `it is running, while ${survey.describe(down)} is down. Check the ID, or stop it first`
  },
}

function toProblem(diagnosis: Diagnosis, pdUrl: string): ClusterProblem {
  const { type, message, storeIds = [], memberNames = [], action = { kind: 'inspect' } } = diagnosis
  const [severity, section] = problemTypes[type]
  const command = toCommand(action, pdUrl)
  const advice = { text: diagnosis.advice, action, ...(command !== undefined && { command }) }
  return {
    type,
    severity,
    message,
    storeIds,
    memberNames,
    runbook: `docs/guides/${diagnosis.runbook ?? section}`,
    advice,
  }
}

function toCommand(action: ProblemAction, pdUrl: string): string | undefined {
  if (action.kind === 'stratakv') return ['stratakv', ...action.args, '--pd', addressOf(pdUrl)].map(quote).join(' ')
  if (action.kind !== 'pd-request') return undefined
  const body = action.body === undefined ? [] : ['-d', JSON.stringify(action.body)]
  const url = `${pdUrl.replace(/\/$/, '')}/pd/api/v1${action.path}`
  return ['curl', '-fsS', '-X', action.method, url, ...body].map(quote).join(' ')
}

/** Clients choose the names of service safe points, so no word may reach a shell unquoted. */
function quote(word: string): string {
  return /^[\w./:,%=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}
