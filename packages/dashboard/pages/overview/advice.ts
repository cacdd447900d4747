import type { ClusterStatus } from '../../src/cluster-status.ts'
import type { HistoryReport } from '../../src/history-report.ts'
import type { StoreAnswer } from '../data/store-answers.ts'
import type { StoreHistory } from '../data/store-histories.ts'
import type { StoredProfile } from '../profiles/stored-profile.ts'

/** Something that a person should know, or do something about. */
export interface Advice {
  /** `danger`: clients or data are affected. `warning`: they will be. `note`: it passes by itself, or was asked for. */
  readonly severity: 'danger' | 'warning' | 'note'
  /** What is the case. */
  readonly says: string
  /** What to do about it. */
  readonly help: string
  /** A command for a terminal, or a configuration key. */
  readonly tool?: string
  /** An address of the pages that shows more. */
  readonly link?: { readonly to: string; readonly title: string }
}

/** Clocks that are further apart make logs of several nodes hard to compare, and expiry times of keys wrong. */
const maxClockGapMs = 500
/** Below this part of free space, a store that is lost leaves the others too little room. */
const minFreePart = 0.2
const freePartAlarming = 0.05
/** A delay of the event loop that clients notice. */
const maxLoopDelayMs = 100
/** Flow control that acts for a moment is doing its work. */
const minThrottledMs = 2 * 60_000

/** What a store answers to `GET /profiles`, the newest first. */
export interface ProfileList {
  readonly profiles: readonly StoredProfile[]
}

/**
 * What needs a person, the most urgent first.
 *
 * @param cluster `undefined`: the placement driver has not answered
 * @param histories of the last minutes
 * @param profiles of the last minutes
 */
export function adviceFor(
  cluster: ClusterStatus | undefined,
  histories: readonly StoreHistory[],
  profiles: readonly StoreAnswer<ProfileList>[] = [],
): Advice[] {
  const all = [
    ...(cluster === undefined ? [] : [...storeAdvice(cluster), ...regionAdvice(cluster)]),
    ...histories.flatMap(({ storeId, report }) => (report === undefined ? [] : figureAdvice(storeId, report))),
    ...(cluster === undefined ? [] : statusPortAdvice(cluster, histories)),
    ...clockAdvice(histories),
    ...versionAdvice(histories),
    ...profiles.flatMap(({ storeId, value }) => profileAdvice(storeId, value?.profiles[0])),
  ]
  const order = ['danger', 'warning', 'note']
  return all.sort((one, other) => order.indexOf(one.severity) - order.indexOf(other.severity))
}

const isSilent = (state: string) => state === 'Disconnected' || state === 'Down'
const storeLink = (id: number) => ({ to: `?page=stores&store=${id}`, title: `Store ${id}` })

function storeAdvice({ stores }: ClusterStatus): Advice[] {
  if (stores.length === 0) {
    const help = 'Start one and name this placement driver.'
    return [
      { severity: 'danger', says: 'No store has joined.', help, tool: 'stratakv server --pd-endpoints HOST:PORT' },
    ]
  }
  return stores.flatMap((store): Advice[] => {
    const { id, address, state, notes, leader_count } = store
    const link = storeLink(id)
    if (isSilent(state)) {
      const lost =
        leader_count === 0
          ? 'Other stores have taken over its leaders.'
          : `${countOf(leader_count, 'region')} had the leader there, and no other store has taken over yet: clients may not reach their keys.`
      return [
        {
          severity: leader_count === 0 ? 'warning' : 'danger',
          says: `Store ${id} (${address}) is silent. ${lost}`,
          help: 'Start it again, or look at its log. If it never comes back, remove it, and its replicas are made anew elsewhere.',
          tool: `pd-ctl store delete ${id}`,
          link,
        },
      ]
    }
    if (state === 'Offline') {
      const says = `Store ${id} is being removed. ${countOf(store.region_count, 'region')} still have a replica there.`
      return [{ severity: 'note', says, help: 'Let it run until it has none.', tool: 'stratakv pd status', link }]
    }
    const found: Advice[] = []
    if (notes.includes('drained')) {
      const says = `Store ${id} gets no leaders, because it is drained for a restart.`
      const tool = `stratakv drain ${address} --until-back`
      found.push({ severity: 'note', says, help: 'This ends when the store has been started anew.', tool, link })
    }
    if (notes.includes('slow')) {
      const says = `The disk of store ${id} has become slow: its log is written late.`
      const help = 'Look for other programs that use the disk, and for a disk that fails.'
      found.push({ severity: 'warning', says, help, link })
    }
    return found
  })
}

function regionAdvice({ regions, stores }: ClusterStatus): Advice[] {
  const { missing_peer_count: missing, down_peer_count: down } = regions
  const found: Advice[] = []
  const link = { to: '?page=stores', title: 'Moves under way' }
  if (missing > 0 && stores.length === 1) {
    const help = 'That is enough to try things out. Start two more stores, and each region gets three replicas.'
    const tool = 'stratakv server --pd-endpoints HOST:PORT'
    found.push({ severity: 'note', says: 'There is one store, and no second copy of its data.', help, tool })
  } else if (missing > 0) {
    const says = `${countOf(missing, 'region')} ${missing === 1 ? 'has' : 'have'} too few replicas.`
    const help = stores.some(({ state }) => state !== 'Up')
      ? 'New ones are made on the stores that are left. If there are too few stores, add one.'
      : 'New ones are being made. If the number does not fall, there are too few stores: add one, or ask for fewer replicas.'
    found.push({ severity: 'warning', says, help, tool: 'replication.max-replicas', link })
  }
  if (down > 0) {
    const says = `${countOf(down, 'region')} ${down === 1 ? 'has' : 'have'} a replica that is silent.`
    const help = 'Start the store that has it. After a while it is replaced.'
    found.push({ severity: 'warning', says, help, tool: 'schedule.max-store-down-time', link })
  }
  return found
}

function figureAdvice(storeId: number, report: HistoryReport): Advice[] {
  const found: Advice[] = []
  const newest = (name: string) => newestOf(report, name)
  const [capacity, available] = [newest('disk_capacity_bytes') ?? 0, newest('disk_available_bytes') ?? 0]
  const freePart = capacity === 0 ? 1 : available / capacity
  const link = storeLink(storeId)
  if (freePart < minFreePart) {
    found.push({
      severity: freePart < freePartAlarming ? 'danger' : 'warning',
      says: `${Math.floor(freePart * 100)}% of the disk of store ${storeId} are free. New data are refused when its reserve is reached.`,
      help: 'Add a store, and data move there by themselves, or make room on the disk.',
      tool: 'storage.reserve-space',
      link,
    })
  }
  const throttledMs = throttledFor(report)
  if (throttledMs >= minThrottledMs) {
    found.push({
      severity: 'warning',
      says: `Store ${storeId} has been slowing down writes for ${Math.floor(throttledMs / 60_000)} minutes, because its disk cannot keep up.`,
      help: 'Use a faster disk, more stores or fewer writes.',
      link: { to: '?page=flow-control', title: 'Why' },
    })
  }
  const delayMs = newest('loop_delay_p99_ms') ?? 0
  if (delayMs > maxLoopDelayMs) {
    const to = report.unix_ms
    found.push({
      severity: 'warning',
      says: `Store ${storeId} answers late: its process is busy for ${Math.round(delayMs)} ms at a time.`,
      help: 'Its profile shows with what.',
      link: { to: `?page=profiles&node=${storeId}&from=${to - 60_000}&to=${to}`, title: 'Profile' },
    })
  }
  const failures = Object.keys(report.figures)
    .filter((name) => name.startsWith('failures:'))
    .reduce((sum, name) => sum + (newest(name) ?? 0), 0)
  if (failures > 0) {
    const says = `${failures < 1 ? 'Some' : Math.round(failures)} calls ${failures < 1 ? '' : 'a second '}fail on store ${storeId}.`
    found.push({ severity: 'warning', says, help: 'The log of the store says why.', link })
  }
  return found
}

/** How long flow control has been slowing down clients without a break, up to now. */
function throttledFor({ figures, interval_ms }: HistoryReport): number {
  const values = (figures.throttled ?? []).filter((value) => value !== null)
  const lastFree = values.lastIndexOf(0)
  return (values.length - 1 - lastFree) * interval_ms
}

function statusPortAdvice({ stores }: ClusterStatus, histories: readonly StoreHistory[]): Advice[] {
  return histories.flatMap(({ storeId, error }): Advice[] => {
    const isUp = stores.some(({ id, state }) => id === storeId && state === 'Up')
    if (error === undefined || !isUp) return []
    const says = `Store ${storeId} does not show its figures: ${error}.`
    const help = 'Clients may still reach it. Look whether its status port is open for the other stores.'
    return [{ severity: 'warning', says, help, tool: 'server.status-addr', link: storeLink(storeId) }]
  })
}

/**
 * How far the clocks of two stores are apart at least, in ms. Each store has read its clock between the question and the answer, so its
 * distance to the clock of the browser is known within the time that the answer took.
 */
export function clockGapMs(one: StoreHistory, other: StoreHistory): number {
  if (one.report === undefined || other.report === undefined) return 0
  const [low, high] = offsets(one, one.report)
  const [otherLow, otherHigh] = offsets(other, other.report)
  return Math.max(0, low - otherHigh, otherLow - high)
}

function offsets({ askedMs, answeredMs }: StoreHistory, { unix_ms }: HistoryReport): [number, number] {
  return [unix_ms - answeredMs, unix_ms - askedMs]
}

function clockAdvice(histories: readonly StoreHistory[]): Advice[] {
  const pairs = histories.flatMap((one, index) =>
    histories.slice(index + 1).map((other) => ({ one, other, gapMs: clockGapMs(one, other) })),
  )
  const worst = pairs.sort((left, right) => right.gapMs - left.gapMs)[0]
  if (worst === undefined || worst.gapMs <= maxClockGapMs) return []
  const gap =
    worst.gapMs < 10_000 ? `${(worst.gapMs / 1000).toFixed(1)} seconds` : `${Math.round(worst.gapMs / 1000)} seconds`
  return [
    {
      severity: 'warning',
      says: `The clocks of store ${worst.one.storeId} and store ${worst.other.storeId} are ${gap} apart.`,
      help: 'Let both follow a time server. Keys with a time to live expire too early or too late.',
      tool: 'timedatectl',
    },
  ]
}

function versionAdvice(histories: readonly StoreHistory[]): Advice[] {
  const stores = new Map<string, number[]>()
  for (const { storeId, report } of histories) {
    if (report !== undefined) stores.set(report.version, [...(stores.get(report.version) ?? []), storeId])
  }
  if (stores.size < 2) return []
  const versions = [...stores].map(([version, ids]) => `${version} on ${ids.map((id) => `store ${id}`).join(', ')}`)
  const help = 'This is right in the middle of an upgrade. Otherwise install the same version everywhere.'
  return [{ severity: 'note', says: `Stores run different versions: ${versions.join('; ')}.`, help }]
}

/** Only the newest profile counts: an older one that failed is in the list of profiles, and nothing is to be done about it. */
function profileAdvice(storeId: number, newest: StoredProfile | undefined): Advice[] {
  if (newest === undefined || newest.state === 'finished') return []
  const reason = newest.reason === undefined ? '' : `: ${newest.reason}`
  const link = { to: '?page=profiles', title: 'Profiles' }
  if (newest.state === 'skipped') {
    const help = 'It goes on by itself when the store has less to do.'
    return [{ severity: 'note', says: `Store ${storeId} is too busy to record profiles${reason}.`, help, link }]
  }
  const help = 'Data are not affected, but nobody can see later what the store was doing.'
  const tool = 'continuous-profiling.size-limit'
  return [{ severity: 'warning', says: `Store ${storeId} keeps no profiles${reason}.`, help, tool, link }]
}

/** The last value of a figure, if it belongs to the last minutes. */
function newestOf({ figures }: HistoryReport, name: string): number | undefined {
  return figures[name]?.slice(-3).findLast((value) => value !== null) ?? undefined
}

function countOf(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
