import { maxKeyspaceId } from '@stratakv/api-v2'
import { keyspaceLimitKeys } from '@stratakv/cluster-records'
import type { Clock } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { isExactObject } from './argument-checks.ts'
import { pdLimitError } from './errors.ts'
import { keyspaceLabelRule, keyspaceLabelRuleId } from './keyspace-boundaries.ts'
import {
  invalidKeyspaceError,
  keyspaceConfigConflictError,
  keyspaceExistsError,
  keyspaceNotFoundError,
  keyspaceStateError,
} from './keyspace-errors.ts'
import { decodeKeyspace, type Keyspace, type KeyspaceConfig, type KeyspaceState } from './keyspace-record.ts'
import type { MetadataChange } from './metadata.ts'
import { PdRequestError } from './pd-request-error.ts'
import { encodeJson, metadataKeys, type PersistedValues } from './persisted-values.ts'
import type { RegionLabeler } from './schedule/region-labeler.ts'
import type { SerialQueue } from './serial-queue.ts'

const isConfig = is.satisfying(
  'an object of strings',
  (config) =>
    is.record(config) === undefined && Object.values(config as object).every((value) => typeof value === 'string'),
)
const isConfigChange = is.satisfying(
  'a Map from strings to strings or undefined',
  (map) =>
    map instanceof Map && [...map].every(([key, value = '']) => typeof key === 'string' && typeof value === 'string'),
)

/** The id that means "no keyspace" in safe point requests, used by API V1 and by TiDB without keyspaces. */
export const nullKeyspaceId = 0xffff_ffff

/** The keyspace of clients that specify none. It always exists and is always enabled. */
const defaultId = 0
const defaultName = 'DEFAULT'

/** Maximum number of keyspaces, including tombstones. Records are never deleted, so that ids are not reused. */
const maxKeyspaces = 100_000
/** Maximum length of a keyspace's config as JSON. */
const maxConfigLength = 65_536
const namePattern = /^[-A-Za-z0-9_]{1,20}$/

/** Allowed state transitions. */
const nextStates: Readonly<Record<KeyspaceState, readonly KeyspaceState[]>> = {
  enabled: ['disabled'],
  disabled: ['enabled', 'archived'],
  archived: ['tombstone'],
  tombstone: [],
}

export interface KeyspacesDeps {
  readonly clock: Clock
  readonly values: PersistedValues
  readonly queue: SerialQueue
  readonly labeler: RegionLabeler
  /** Unix ms. Used as the creation time of `DEFAULT`. */
  clusterCreatedAtMs(): number
  /** Called after keyspace boundaries were added: regions from `startKey` onward may have to be split. */
  onBoundariesAdded(startKey: Uint8Array): void
}

/** Arguments of `create`. */
export interface CreateKeyspaceRequest {
  readonly name: string
  /** Default: the lowest free id. */
  readonly id?: number
  readonly config?: KeyspaceConfig
}

/** New values of config entries; `undefined` removes the entry. */
export type KeyspaceConfigChange = ReadonlyMap<string, string | undefined>

/**
 * Manages the cluster's keyspaces: named, disjoint key prefixes in API V2. Changes are durable before they are
 * acknowledged. The semantics are those of PD 8 (pkg/keyspace/keyspace.go).
 */
export class Keyspaces {
  readonly #deps: KeyspacesDeps
  readonly #byId: Map<number, Keyspace>
  readonly #idByName = new Map<string, number>()
  readonly #listeners = new Set<(changed: Keyspace) => void>()
  /** Cache sorted by id; reset on each change. */
  #sorted: readonly Keyspace[] | undefined
  /** Lower bound for the next free id. All smaller ids are in use. */
  #nextIdHint = defaultId + 1

  /** @throws PD_METADATA_VALUE */
  constructor(deps: KeyspacesDeps) {
    this.#deps = deps
    const saved = deps.values.decodeAll(metadataKeys.keyspacePrefix, decodeKeyspace)
    this.#byId = new Map(saved.map((keyspace) => [keyspace.id, keyspace]))
    for (const { id, name } of saved) this.#idByName.set(name, id)
    this.#idByName.set(defaultName, defaultId)
  }

  /** Returns all keyspaces, sorted by id. */
  all(): readonly Keyspace[] {
    this.#sorted ??= [this.#defaultKeyspace(), ...this.#byId.values()]
      .filter((keyspace, index) => index === 0 || keyspace.id !== defaultId)
      .sort((left, right) => left.id - right.id)
    return this.#sorted
  }

  byName(name: string): Keyspace | undefined {
    const id = this.#idByName.get(name)
    return id === undefined ? undefined : this.byId(id)
  }

  byId(id: number): Keyspace | undefined {
    return id === defaultId ? this.#defaultKeyspace() : this.#byId.get(id)
  }

  /**
   * Loads a keyspace for a client. A keyspace's regions are split at its boundaries when it is created. For `DEFAULT`,
   * the split is deferred until a client first opens it or another keyspace is created, so a cluster that does not use
   * API V2 gets no extra regions.
   */
  async open(name: string): Promise<Keyspace | undefined> {
    if (name === defaultName) await this.#addDefaultBoundaries()
    return this.byName(name)
  }

  /** @throws PD_INVALID_KEYSPACE, PD_KEYSPACE_EXISTS, PD_LIMIT */
  async create(keyspace: CreateKeyspaceRequest): Promise<Keyspace> {
    checkArgument(
      'keyspace',
      keyspace,
      isExactObject({ name: is.string, id: is.optional(is.numeric), config: is.optional(isConfig) }),
    )
    const { name, id, config = {} } = keyspace

    return this.#deps.queue.run(async () => {
      checkKeyspaceName(name)
      checkConfig(config)
      if (this.byName(name) !== undefined) throw keyspaceExistsError(name)
      if (this.#byId.size >= maxKeyspaces) throw pdLimitError('keyspaces', maxKeyspaces, maxKeyspaces + 1)

      const createdAt = this.#unixSeconds()
      const created: Keyspace = {
        id: id === undefined ? this.#nextFreeId() : this.#checkIdAvailable(id),
        name,
        state: 'enabled',
        createdAt,
        stateChangedAt: createdAt,
        config,
      }
      await this.#save(created)
      return created
    })
  }

  /**
   * Allowed transitions: between enabled and disabled, and from disabled through archived to tombstone. The call is a
   * no-op if the keyspace is already in `state`. When a keyspace becomes a tombstone, its label rule is removed, so
   * that its regions can be merged.
   * @throws PD_KEYSPACE_NOT_FOUND, PD_KEYSPACE_STATE, PD_DEFAULT_KEYSPACE
   */
  async setState(id: number, state: KeyspaceState): Promise<Keyspace> {
    checkArgument('state', state, is.oneOf(...Object.keys(nextStates)))
    return this.#deps.queue.run(async () => {
      if (id === defaultId) throw new PdRequestError('PD_DEFAULT_KEYSPACE', "cannot modify default keyspace's state")
      const old = this.#getOrThrow(id)
      if (old.state === state) return old
      if (!nextStates[old.state].includes(state)) throw keyspaceStateError(old.name, old.state, `become ${state}`)
      const changed: Keyspace = { ...old, state, stateChangedAt: this.#unixSeconds() }
      await this.#save(changed)
      return changed
    })
  }

  /**
   * Changes config entries. Except for the limits, they are for clients and tools.
   * @param expected preconditions: the value that each entry must currently have, or `undefined` if it must be absent
   * @throws PD_KEYSPACE_NOT_FOUND, PD_KEYSPACE_STATE, PD_KEYSPACE_CONFIG_CONFLICT, PD_INVALID_KEYSPACE
   */
  async changeConfig(
    id: number,
    changes: KeyspaceConfigChange,
    expected: KeyspaceConfigChange = new Map(),
  ): Promise<Keyspace> {
    checkArgument('changes', changes, isConfigChange)
    checkArgument('expected', expected, isConfigChange)

    return this.#deps.queue.run(async () => {
      const old = this.#getOrThrow(id)
      if (old.state !== 'enabled' && old.state !== 'disabled')
        throw keyspaceStateError(old.name, old.state, 'change its config')

      const config = new Map(Object.entries(old.config))
      for (const [key, value] of expected) {
        if (config.get(key) !== value) throw keyspaceConfigConflictError(key, value, config.get(key))
      }

      for (const [key, value] of changes) {
        if (value === undefined) config.delete(key)
        else config.set(key, value)
      }
      const changed: Keyspace = { ...old, config: Object.fromEntries(config) }
      checkConfig(changed.config)
      await this.#save(changed)
      return changed
    })
  }

  /**
   * Calls `listener` with each created or changed keyspace once the change is durable. Returns an unsubscribe function.
   */
  subscribe(listener: (changed: Keyspace) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Persists a keyspace and its label rule atomically. */
  async #save(keyspace: Keyspace): Promise<void> {
    const { id, name, state } = keyspace
    const isNew = this.byId(id) === undefined
    const recordChanges = [{ key: metadataKeys.keyspace(id), value: encodeJson(keyspace) }]
    const removedRuleIds = state === 'tombstone' ? [keyspaceLabelRuleId(id)] : []
    await this.#addBoundaries(isNew ? [defaultId, id] : [], removedRuleIds, recordChanges)
    this.#byId.set(id, keyspace)
    this.#idByName.set(name, id)
    this.#sorted = undefined
    for (const listener of this.#listeners) listener(keyspace)
  }

  async #addDefaultBoundaries(): Promise<void> {
    // Fast path: once the boundaries exist, clients do not have to wait in the queue.
    if (this.#hasBoundaries(defaultId)) return
    await this.#deps.queue.run(() => this.#addBoundaries([defaultId], [], []))
  }

  /**
   * Adds a label rule for each keyspace in `ids` that has none, deletes the rules in `removedRuleIds`, and writes
   * `extraChanges` in the same commit. Must run as a task of the serial queue.
   */
  async #addBoundaries(
    ids: readonly number[],
    removedRuleIds: readonly string[],
    extraChanges: readonly MetadataChange[],
  ): Promise<void> {
    const rules = ids.filter((id) => !this.#hasBoundaries(id)).map(keyspaceLabelRule)
    await this.#deps.labeler.changeInQueue(rules, removedRuleIds, extraChanges)
    const first = rules[0]?.ranges[0]
    if (first !== undefined) this.#deps.onBoundariesAdded(first.startKey)
  }

  #hasBoundaries(id: number): boolean {
    return this.#deps.labeler.get(keyspaceLabelRuleId(id)) !== undefined
  }

  /** `DEFAULT` has a record only if its config has been changed. */
  #defaultKeyspace(): Keyspace {
    const saved = this.#byId.get(defaultId)
    if (saved !== undefined) return saved
    const createdAt = Math.floor(this.#deps.clusterCreatedAtMs() / 1000)
    return { id: defaultId, name: defaultName, state: 'enabled', createdAt, stateChangedAt: createdAt, config: {} }
  }

  #getOrThrow(id: number): Keyspace {
    const found = this.byId(id)
    if (found === undefined) throw keyspaceNotFoundError(id)
    return found
  }

  #nextFreeId(): number {
    while (this.#byId.has(this.#nextIdHint)) this.#nextIdHint++
    return this.#nextIdHint
  }

  #checkIdAvailable(id: number): number {
    if (!Number.isInteger(id) || id < 0 || id > maxKeyspaceId)
      throw invalidKeyspaceError(`its id must be an integer from 0 to ${maxKeyspaceId}, got ${id}`)
    if (this.byId(id) !== undefined) throw keyspaceExistsError(id)
    return id
  }

  #unixSeconds(): number {
    return Math.floor(this.#deps.clock.unixMs() / 1000)
  }
}

/** @throws PD_INVALID_KEYSPACE */
export function checkKeyspaceName(name: string): void {
  if (!namePattern.test(name))
    throw invalidKeyspaceError(`its name must be 1 to 20 letters, digits, - and _, got ${JSON.stringify(name)}`)
}

function checkConfig(config: KeyspaceConfig): void {
  const { length } = JSON.stringify(config)
  if (length > maxConfigLength) throw pdLimitError('length of the config of a keyspace', maxConfigLength, length)
  const limitKeys: readonly string[] = Object.values(keyspaceLimitKeys)
  for (const [key, value] of Object.entries(config)) {
    if (!key.startsWith('stratakv.')) continue
    if (!limitKeys.includes(key)) throw invalidKeyspaceError(`${key} is not one of ${limitKeys.join(', ')}`)
    if (!/^[1-9]\d{0,15}$/.test(value))
      throw invalidKeyspaceError(`${key} must be a number of bytes, got ${JSON.stringify(value)}`)
  }
  // In PD, this entry enables keyspace-level GC. It is rejected here, because per-keyspace safe points are not
  // implemented.
  if (config.gc_management_type === 'keyspace_level')
    throw invalidKeyspaceError(
      'gc_management_type=keyspace_level is not supported: all keyspaces share one GC safe point',
    )
}
