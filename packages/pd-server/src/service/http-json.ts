import type { Peer } from '@stratakv/core'
import { toHex } from '@stratakv/core/internal'
import type { RegionState } from '@stratakv/pd-scheduler'
import { formatGoDuration, regionScore } from '@stratakv/pd-scheduler/internal'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import type { StoreRecord } from '../stores.ts'
import type { Json } from './json-format.ts'

/** JSON representations of PD's HTTP API. pd-ctl and dashboards depend on these field names. */

export function memberJson(pd: EmbeddedPlacementDriver): Json {
  return {
    name: pd.name,
    member_id: pd.memberId,
    peer_urls: [],
    client_urls: [...pd.clientUrls],
    binary_version: `v${pd.version}`,
  }
}

/**
 * Protobuf enum values of the store states. The value 0 is `undefined` here so that the JSON omits it, as Go's
 * `omitempty` does.
 */
const stateNumbers = { up: undefined, offline: 1, tombstone: 2 } as const
const nodeStateNumbers = { up: 1, offline: 2, tombstone: 3 } as const

export function storeJson(pd: EmbeddedPlacementDriver, record: StoreRecord): Json {
  const { meta, stats, lastHeartbeatMs } = record
  const load = pd.regions.storeLoad(meta.id)
  const capacityBytes = stats?.capacityBytes ?? 0
  const availableBytes = stats?.availableBytes ?? 0
  const startSeconds = stats?.startTimestamp || meta.startTimestamp
  const uptimeMs = lastHeartbeatMs - startSeconds * 1000
  const leaderLoad = pd.placement.leaderSchedulePolicy === 'size' ? load.leaderSizeMiB : load.leaderCount

  return {
    store: {
      id: meta.id,
      address: meta.address,
      state: stateNumbers[meta.state],
      labels: meta.labels.length === 0 ? undefined : meta.labels.map(({ key, value }) => ({ key, value })),
      version: meta.version,
      peer_address: meta.peerAddress || undefined,
      status_address: meta.statusAddress || undefined,
      git_hash: meta.gitHash || undefined,
      start_timestamp: meta.startTimestamp || undefined,
      deploy_path: meta.deployPath || undefined,
      last_heartbeat: lastHeartbeatMs === 0 ? undefined : BigInt(lastHeartbeatMs) * 1_000_000n,
      node_state: nodeStateNumbers[meta.state],
      state_name: pd.storeStateName(record),
    },
    status: {
      capacity: formatByteSize(capacityBytes),
      available: formatByteSize(availableBytes),
      used_size: formatByteSize(stats?.usedBytes ?? 0),
      leader_count: load.leaderCount,
      leader_weight: record.weights.leader,
      leader_score: leaderLoad / clampWeight(record.weights.leader),
      leader_size: load.leaderSizeMiB,
      region_count: load.regionCount,
      region_weight: record.weights.region,
      region_score:
        regionScore({ capacityBytes, availableBytes, regionSizeMiB: load.regionSizeMiB }, pd.placement) /
        clampWeight(record.weights.region),
      region_size: load.regionSizeMiB,
      pending_peer_count: load.pendingPeerCount || undefined,
      slow_score: stats?.slowScore === undefined ? 0 : pd.slowScore(record),
      sending_snap_count: stats?.sendingSnapshotCount || undefined,
      receiving_snap_count: stats?.receivingSnapshotCount || undefined,
      is_busy: stats?.isBusy || undefined,
      start_ts: stats === undefined ? undefined : formatRfc3339(startSeconds * 1000),
      last_heartbeat_ts: lastHeartbeatMs === 0 ? undefined : formatRfc3339(lastHeartbeatMs),
      uptime: lastHeartbeatMs > 0 && uptimeMs > 0 ? formatGoDuration(uptimeMs) : undefined,
    },
  }
}

/** Raises a weight to at least 1e-6. Scores are divided by the weight, so it must not be 0. */
function clampWeight(weight: number): number {
  return Math.max(weight, 1e-6)
}

export function regionJson(state: RegionState): Json {
  const { region, leader, buckets } = state
  return {
    id: region.id,
    start_key: toHex(region.startKey),
    end_key: toHex(region.endKey),
    epoch: { conf_ver: region.epoch.confVer, version: region.epoch.version },
    peers: region.peers.map(peerJson),
    leader: leader === undefined ? {} : peerJson(leader),
    down_peers:
      state.downPeers.length === 0
        ? undefined
        : state.downPeers.map(({ peer, downSeconds }) => ({ peer: peerJson(peer), down_seconds: downSeconds })),
    pending_peers: state.pendingPeers.length === 0 ? undefined : state.pendingPeers.map(peerJson),
    written_bytes: state.bytesWritten,
    read_bytes: state.bytesRead,
    written_keys: state.keysWritten,
    read_keys: state.keysRead,
    approximate_size: state.approximateSizeMiB,
    approximate_keys: state.approximateKeyCount,
    buckets: buckets === undefined ? undefined : buckets.keys.map(toHex),
  }
}

export function regionsJson(states: readonly RegionState[]): Json {
  return { count: states.length, regions: states.map(regionJson) }
}

/** Statistics over the given regions. */
export function regionStatsJson(states: readonly RegionState[]): Json {
  const totals = { empty: 0, size: 0, keys: 0 }
  const stores = new Map<
    number,
    { leaders: number; leaderSize: number; leaderKeys: number; peers: number; peerSize: number; peerKeys: number }
  >()
  const statsOfStore = (id: number) => {
    let store = stores.get(id)
    if (store === undefined) {
      store = { leaders: 0, leaderSize: 0, leaderKeys: 0, peers: 0, peerSize: 0, peerKeys: 0 }
      stores.set(id, store)
    }
    return store
  }

  for (const { region, leader, approximateSizeMiB: size, approximateKeyCount: keys } of states) {
    if (size <= 1) totals.empty++
    totals.size += size
    totals.keys += keys
    if (leader !== undefined) {
      const store = statsOfStore(leader.storeId)
      store.leaders++
      store.leaderSize += size
      store.leaderKeys += keys
    }
    for (const { storeId } of region.peers) {
      const store = statsOfStore(storeId)
      store.peers++
      store.peerSize += size
      store.peerKeys += keys
    }
  }

  const byStore = (pick: (store: ReturnType<typeof statsOfStore>) => number): Json =>
    Object.fromEntries([...stores].map(([id, store]) => [id.toString(), pick(store)]))
  return {
    count: states.length,
    empty_count: totals.empty,
    storage_size: totals.size,
    storage_keys: totals.keys,
    store_leader_count: byStore((store) => store.leaders),
    store_peer_count: byStore((store) => store.peers),
    store_leader_size: byStore((store) => store.leaderSize),
    store_leader_keys: byStore((store) => store.leaderKeys),
    store_peer_size: byStore((store) => store.peerSize),
    store_peer_keys: byStore((store) => store.peerKeys),
  }
}

const roles = {
  voter: { role: undefined, name: 'Voter' },
  learner: { role: 1, name: 'Learner' },
  'incoming-voter': { role: 2, name: 'IncomingVoter' },
  'demoting-voter': { role: 3, name: 'DemotingVoter' },
} as const

function peerJson(peer: Peer): Json {
  const { role, name } = roles[peer.role]
  return {
    id: peer.id,
    store_id: peer.storeId,
    role,
    role_name: name,
    is_learner: peer.role === 'learner' ? true : undefined,
  }
}

export function formatRfc3339(unixMs: number): string {
  return new Date(unixMs).toISOString()
}

const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'] as const

/** Formats a size with four significant digits and a binary unit, such as `1.819TiB`. */
export function formatByteSize(bytes: number): string {
  let scaled = bytes
  let unit = 0
  while (scaled >= 1024 && unit < byteUnits.length - 1) {
    scaled /= 1024
    unit++
  }
  return `${Number(scaled.toPrecision(4))}${byteUnits[unit]}`
}
