import type { Clock, RegionRange } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import type { RegionLabels } from '@stratakv/pd-scheduler'
import type { RegionLabelRule } from '@stratakv/pd-scheduler/internal'
import { noRegionLabels, RangeIndex, readRegionLabelRule, regionLabelRuleJson } from '@stratakv/pd-scheduler/internal'
import { isFiniteNumber, isKeyRange, isStrings } from '../argument-checks.ts'
import { pdLimitError } from '../errors.ts'
import type { Metadata, MetadataChange } from '../metadata.ts'
import { PdRequestError } from '../pd-request-error.ts'
import { encodeJson, metadataKeys, type PersistedValues } from '../persisted-values.ts'
import type { SerialQueue } from '../serial-queue.ts'

const isRule = is.having<RegionLabelRule>({
  id: is.string,
  index: isFiniteNumber,
  labels: is.arrayOf(
    is.having({
      key: is.string,
      value: is.string,
      ttl: is.string,
      startedAtMs: isFiniteNumber,
      expiresAtMs: isFiniteNumber,
    }),
  ),
  ranges: is.arrayOf(isKeyRange),
})

export interface RegionLabelerDeps {
  readonly clock: Clock
  readonly metadata: Metadata
  readonly values: PersistedValues
  readonly queue: SerialQueue
}

/** Maximum number of rules per cluster. */
const maxRules = 10_000

/** Manages and persists region label rules. Expired labels are ignored and not listed. */
export class RegionLabeler implements RegionLabels {
  readonly #deps: RegionLabelerDeps
  #rules: ReadonlyMap<string, RegionLabelRule>
  #index: RangeIndex<RegionLabelRule>
  /** Time at which the next label expires, in Unix ms. */
  #validUntilMs = Number.POSITIVE_INFINITY

  /** @throws PD_METADATA_VALUE */
  constructor(deps: RegionLabelerDeps) {
    this.#deps = deps
    // Parsing rejects a rule whose labels have all expired, so pass 0 as the current time. `#rebuildIndex` then drops
    // the expired labels.
    const rules = deps.values.decodeAll(metadataKeys.regionLabelPrefix, (json: object) => readRegionLabelRule(json, 0))
    this.#rules = new Map(rules.map((rule) => [rule.id, rule]))
    this.#index = this.#rebuildIndex()
  }

  /** Returns all label rules, sorted by id. */
  all(): RegionLabelRule[] {
    this.#refresh()
    return [...this.#rules.values()].sort((left, right) => (left.id < right.id ? -1 : 1))
  }

  get(id: string): RegionLabelRule | undefined {
    this.#refresh()
    return this.#rules.get(id)
  }

  forRegion(region: RegionRange): ReadonlyMap<string, string> {
    this.#refresh()
    if (this.#index.isEmpty) return noRegionLabels.forRegion(region)
    const rules = [...(this.#index.covering(region) ?? [])].sort((left, right) => left.index - right.index)
    return new Map(rules.flatMap(({ labels }) => labels.map(({ key, value }) => [key, value] as const)))
  }

  boundaries(range: RegionRange): Uint8Array[] {
    this.#refresh()
    return this.#index.boundaries(range)
  }

  /** Parses a label rule from PD's JSON format. @throws PD_INVALID_REGION_LABEL, PD_INVALID_HEX_KEY */
  parse(json: unknown): RegionLabelRule {
    return readRegionLabelRule(json, this.#deps.clock.unixMs())
  }

  /**
   * Atomically adds or replaces the rules in `put` and removes those in `removed`. Resolves when the change is durable.
   * @throws PD_LIMIT
   */
  async change(put: readonly RegionLabelRule[], removed: readonly string[]): Promise<void> {
    checkArgument('put', put, is.arrayOf(isRule))
    checkArgument('removed', removed, isStrings)
    return this.#deps.queue.run(() => this.changeInQueue(put, removed, []))
  }

  /**
   * Like `change`, for callers that are already running as a task of the serial queue.
   * @internal
   * @param extraChanges other metadata changes to include in the same commit
   */
  async changeInQueue(
    put: readonly RegionLabelRule[],
    removed: readonly string[],
    extraChanges: readonly MetadataChange[],
  ): Promise<void> {
    const rules = new Map(this.#rules)
    for (const id of removed) rules.delete(id)
    for (const rule of put) rules.set(rule.id, rule)
    if (rules.size > maxRules) throw pdLimitError('region label rules', maxRules, rules.size)
    const ids = new Set([...removed, ...put.map(({ id }) => id)])
    const changes = [...ids].map((id) => {
      const rule = rules.get(id)
      return { key: metadataKeys.regionLabel(id), value: rule && encodeJson(regionLabelRuleJson(rule)) }
    })
    if (changes.length + extraChanges.length > 0) await this.#deps.metadata.commit([...changes, ...extraChanges])
    if (ids.size === 0) return
    this.#rules = rules
    this.#index = this.#rebuildIndex()
  }

  /** @throws PD_REGION_LABEL_NOT_FOUND */
  async remove(id: string): Promise<void> {
    if (this.get(id) === undefined)
      throw new PdRequestError('PD_REGION_LABEL_NOT_FOUND', `region label rule not found for id ${id}`)
    await this.change([], [id])
  }

  #refresh(): void {
    if (this.#deps.clock.unixMs() > this.#validUntilMs) this.#index = this.#rebuildIndex()
  }

  /**
   * Drops expired labels from memory and returns a new index of the remaining rules. Expired labels stay on disk until
   * their rule is changed. This is safe because their expiry time is persisted too, so they are dropped again after a
   * restart.
   */
  #rebuildIndex(): RangeIndex<RegionLabelRule> {
    const now = this.#deps.clock.unixMs()
    const rules = [...this.#rules.values()]
      .map((rule) => ({ ...rule, labels: rule.labels.filter(({ expiresAtMs }) => expiresAtMs >= now) }))
      .filter(({ labels }) => labels.length > 0)
    this.#rules = new Map(rules.map((rule) => [rule.id, rule]))
    this.#validUntilMs = rules
      .flatMap(({ labels }) => labels)
      .reduce((earliest, { expiresAtMs }) => Math.min(earliest, expiresAtMs), Number.POSITIVE_INFINITY)
    return new RangeIndex(rules.flatMap((rule) => rule.ranges.map((range) => ({ range, item: rule }))))
  }
}
