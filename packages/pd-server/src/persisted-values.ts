import type { Peer, PeerRole, Region, StoreMeta } from '@stratakv/core'
import { errorMessage, fromHex, toHex } from '@stratakv/core/internal'
import { invalidMetadataError } from './errors.ts'
import { MetadataError } from './metadata-error.ts'
import type { StoreSettings } from './stores.ts'

/**
 * Keys of the metadata file (`FORMAT.md`). Numbers are stored as decimal strings. Other values are JSON, in which
 * binary keys (such as region boundaries) are hex strings and 64-bit integers are decimal strings. The file can
 * therefore be inspected with the `strings` command.
 */
export const metadataKeys = {
  clusterId: 'cluster_id',
  memberId: 'member_id',
  /** Upper bound (inclusive) of the persisted id allocation window. */
  idWindowEnd: 'alloc_id',
  /** Upper bound of the persisted TSO window, in Unix ms. */
  tsoWindowEnd: 'timestamp',
  /** PD's time and the wall clock when that window was persisted. */
  tsoClock: 'timestamp_clock',
  /** Present once the cluster is bootstrapped. */
  bootstrapTime: 'raft/status/raft_bootstrap_time',
  /** Present if PD was rebuilt after a disaster: the lower bound of timestamps that the last rebuild chose, in Unix ms. */
  rebuildTime: 'rebuild_time',
  clusterVersion: 'cluster_version',
  store: (id: number) => `raft/s/${padId(id)}`,
  storePrefix: 'raft/s/',
  /** The weights, store limits and physically-destroyed flag of one store. */
  storeSettings: (id: number) => `schedule/store/${padId(id)}`,
  storeSettingsPrefix: 'schedule/store/',
  region: (id: number) => `raft/r/${padId(id)}`,
  regionPrefix: 'raft/r/',
  gcSafePoint: 'gc/safe_point',
  serviceSafePoint: (serviceId: string) => `gc/safe_point/service/${serviceId}`,
  serviceSafePointPrefix: 'gc/safe_point/service/',
  placementRule: (groupId: string, id: string) => `rules/${hexEncodeName(groupId)}-${hexEncodeName(id)}`,
  placementRulePrefix: 'rules/',
  ruleGroup: (id: string) => `rule_group/${hexEncodeName(id)}`,
  ruleGroupPrefix: 'rule_group/',
  regionLabel: (id: string) => `region_label/${hexEncodeName(id)}`,
  regionLabelPrefix: 'region_label/',
  keyspace: (id: number) => `keyspaces/meta/${id.toString().padStart(8, '0')}`,
  keyspacePrefix: 'keyspaces/meta/',
  /** Config options that were changed at run time. */
  config: 'config',
  /** State and settings of one scheduler. */
  scheduler: (name: string) => `scheduler_config/${name}`,
  schedulerPrefix: 'scheduler_config/',
  etcdRevision: 'etcd_revision',
  etcd: (hexKey: string) => `etcd/${hexKey}`,
  etcdPrefix: 'etcd/',
  etcdCompactRevision: 'etcd_compact_revision',
  etcdHistory: (revision: number) => `etcd_history/${padId(revision)}`,
  etcdHistoryPrefix: 'etcd_history/',
  etcdLease: (id: bigint) => `etcd_lease/${id}`,
  etcdLeasePrefix: 'etcd_lease/',
} as const

const encoder = new TextEncoder()
const decoder = new TextDecoder()

export function encodeText(text: string): Uint8Array {
  return encoder.encode(text)
}

export function encodeDecimal(value: bigint | number): Uint8Array {
  return encodeText(value.toString())
}

export function encodeJson(value: unknown): Uint8Array {
  return encodeText(JSON.stringify(value))
}

/** Source of entries: an open metadata store, or a file that is read for inspection. */
export interface EntrySource {
  /** Path of the file, for errors. */
  readonly path: string
  get(key: string): Uint8Array | undefined
  /** The entries whose key begins with `prefix`, sorted by key. */
  entries(prefix: string): [key: string, value: Uint8Array][]
}

/** Reads typed entries. Each method throws `PD_METADATA_VALUE` when the entry is invalid. */
export class PersistedValues {
  readonly #store: EntrySource
  constructor(store: EntrySource) {
    this.#store = store
  }

  text(key: string): string | undefined {
    const bytes = this.#store.get(key)
    return bytes === undefined ? undefined : decoder.decode(bytes)
  }

  decimal(key: string): bigint | undefined {
    const text = this.text(key)
    if (text === undefined) return undefined
    try {
      return parseDecimal(text)
    } catch (cause) {
      throw this.#invalidEntry(key, (cause as TypeError).message, { cause })
    }
  }

  /** Reads a non-negative integer below 2^53. */
  safeInteger(key: string): number | undefined {
    const value = this.decimal(key)
    if (value !== undefined && value > BigInt(Number.MAX_SAFE_INTEGER))
      throw this.#invalidEntry(key, `${value} is too large`)
    return value === undefined ? undefined : Number(value)
  }

  /** An object that was saved as JSON. Its fields are not checked. */
  json<T extends object>(key: string): T | undefined {
    const text = this.text(key)
    if (text === undefined) return undefined
    try {
      const value: unknown = JSON.parse(text)
      if (typeof value !== 'object' || value === null) throw new TypeError('it is not an object')
      return value as T
    } catch (cause) {
      throw this.#invalidEntry(key, (cause as TypeError).message, { cause })
    }
  }

  required<T>(key: string, value: T | undefined): T {
    if (value === undefined) throw this.#invalidEntry(key, 'it is missing')
    return value
  }

  /** Decodes every entry under the prefix. Errors from `decode` are wrapped in an error that names the entry. */
  decodeAll<T>(prefix: string, decode: (json: never, keySuffix: string) => T): T[] {
    return this.#store.entries(prefix).map(([key, bytes]) => {
      try {
        return decode(JSON.parse(decoder.decode(bytes)) as never, key.slice(prefix.length))
      } catch (cause) {
        throw this.#invalidEntry(key, errorMessage(cause), { cause })
      }
    })
  }

  #invalidEntry(key: string, reason: string, options?: ErrorOptions): MetadataError {
    return new MetadataError(
      'PD_METADATA_VALUE',
      `${this.#store.path} has an invalid entry "${key}": ${reason}. PD cannot run, because it could reissue timestamps and ` +
        'ids. Restore the file from a copy taken after the last clean shutdown.',
      options,
    )
  }
}

/** Parses an unsigned decimal string of at most 20 digits, which is enough for 64 bits. @throws TypeError */
export function parseDecimal(text: string): bigint {
  if (typeof text !== 'string' || !/^\d{1,20}$/.test(text)) throw new TypeError(`"${text}" is not a decimal number`)
  return BigInt(text)
}

export function encodeStore(meta: StoreMeta): Uint8Array {
  return encodeJson(meta)
}

const storeStates: readonly string[] = ['up', 'offline', 'tombstone'] satisfies StoreMeta['state'][]
const storeStringFields = ['address', 'peerAddress', 'statusAddress', 'version', 'gitHash', 'deployPath'] as const

/** @throws TypeError */
export function decodeStore(json: StoreMeta): StoreMeta {
  const isValid =
    isNonNegativeInteger(json.id) &&
    Number.isSafeInteger(json.startTimestamp) &&
    storeStates.includes(json.state) &&
    storeStringFields.every((name) => typeof json[name] === 'string') &&
    Array.isArray(json.labels) &&
    json.labels.every((label) => typeof label?.key === 'string' && typeof label.value === 'string')
  if (!isValid) throw new TypeError('not a valid store record')
  return json
}

/** @throws TypeError */
export function decodeStoreSettings(json: StoreSettings, id: string): { id: number; settings: StoreSettings } {
  const isNonNegativeNumber = (value: unknown) => typeof value === 'number' && value >= 0
  const isValid =
    isNonNegativeNumber(json.weights?.leader) &&
    isNonNegativeNumber(json.weights.region) &&
    Object.values(json.limits ?? {}).every(isNonNegativeNumber) &&
    typeof json.isDestroyed === 'boolean'
  if (!isValid) throw new TypeError('not a valid store settings record')
  return { id: Number(id), settings: json }
}

/** True for a non-negative integer, such as an id, a version or a revision. */
export function isNonNegativeInteger(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

interface RegionJson {
  readonly id: number
  readonly start: string
  readonly end: string
  readonly version: number
  readonly confVer: number
  readonly peers: readonly [id: number, storeId: number, role: PeerRole][]
}

export function encodeRegion(region: Region): Uint8Array {
  const json: RegionJson = {
    id: region.id,
    start: toHex(region.startKey),
    end: toHex(region.endKey),
    version: region.epoch.version,
    confVer: region.epoch.confVer,
    peers: region.peers.map(({ id, storeId, role }) => [id, storeId, role]),
  }
  return encodeJson(json)
}

const peerRoles: readonly string[] = ['voter', 'learner', 'incoming-voter', 'demoting-voter'] satisfies PeerRole[]

/** @throws TypeError, CORE_INVALID_HEX */
export function decodeRegion(json: RegionJson): Region {
  const isValid =
    [json.id, json.version, json.confVer].every(isNonNegativeInteger) &&
    Array.isArray(json.peers) &&
    json.peers.every(
      (peer) => isNonNegativeInteger(peer?.[0]) && isNonNegativeInteger(peer[1]) && peerRoles.includes(peer[2]),
    )
  if (!isValid) throw new TypeError('not a valid region record')
  return {
    id: json.id,
    startKey: fromHex(json.start),
    endKey: fromHex(json.end),
    epoch: { version: json.version, confVer: json.confVer },
    peers: json.peers.map(([id, storeId, role]): Peer => ({ id, storeId, role })),
  }
}

/**
 * Rejects names with lone surrogates. UTF-8 encodes every lone surrogate as the same replacement character, so
 * different names would map to the same key. @throws PD_INVALID_METADATA
 */
export function checkWellFormed(name: string): void {
  if (/\p{Surrogate}/u.test(name)) throw invalidMetadataError(name, 'the name is not valid Unicode')
}

/** User-supplied names may contain any character, so they are hex-encoded. */
function hexEncodeName(text: string): string {
  checkWellFormed(text)
  return toHex(encodeText(text))
}

/** Zero-padded, so that the keys sort numerically. */
function padId(id: number): string {
  return id.toString().padStart(20, '0')
}
