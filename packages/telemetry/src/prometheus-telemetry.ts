import type {
  Clock,
  Counter,
  Gauge,
  Histogram,
  HistogramDefinition,
  MetricDefinition,
  MetricDistribution,
  PrometheusTelemetry,
  Span,
  Telemetry,
} from '@stratakv/core'
import type { Metric, Registry } from 'prom-client'
import { loadPromClient } from '../commonjs.cjs'
import { threadCpuMetric } from './thread-cpu.ts'

/** Upper bounds of TiKV's duration buckets, in seconds: exponential from 0.5 ms with factor 2. */
const defaultBuckets = Array.from({ length: 20 }, (_, power) => 0.0005 * 2 ** power)

interface SampleValue {
  readonly value: number
  readonly labels: Record<string, string | number>
  readonly metricName?: string
}

/**
 * A {@link Telemetry} exported through prom-client. Observations are stored here in typed arrays and plain numbers and
 * passed to prom-client only on a scrape, because prom-client's `observe` takes longer than a point get.
 */
export function prometheusTelemetry(
  deps: { readonly clock: Clock },
  /**
   * `processMetrics` enables process metrics, starting with the first call to `exposition`. From then on, prom-client
   * samples the event loop until the process exits.
   */
  options: { readonly processMetrics: boolean },
): PrometheusTelemetry {
  /**
   * prom-client is loaded on the first `exposition`: loading it eagerly would increase startup time by one sixth, and
   * many nodes are never scraped.
   */
  let registry: Registry | undefined
  const createRegistry = () => {
    const { collectDefaultMetrics, Registry } = loadPromClient()
    const registry = new Registry()
    if (options.processMetrics) {
      collectDefaultMetrics({ register: registry })
      registry.registerMetric(threadCpuMetric())
    }
    return registry
  }
  /** Metrics declared since the last `exposition`. */
  let unregistered: MetricFamily<unknown>[] = []
  const byName = new Map<string, MetricFamily<unknown>>()
  const getOrRegister = <S extends MetricFamily<unknown>>(definition: MetricDefinition, create: () => S): S => {
    const existing = byName.get(definition.name)
    if (existing !== undefined) return existing as S
    const family = create()
    byName.set(definition.name, family)
    unregistered.push(family)
    return family
  }
  const spanHistogram = () =>
    getOrRegister(spanDefinition, () => new HistogramFamily({ ...spanDefinition, buckets: defaultBuckets }))
  return {
    counter: (definition) => getOrRegister(definition, () => new ScalarFamily(definition, 'counter')),
    gauge: (definition) => getOrRegister(definition, () => new ScalarFamily(definition, 'gauge')),
    histogram: (definition) => getOrRegister(definition, () => new HistogramFamily(definition)),
    span(name): Span {
      const startedAt = deps.clock.now()
      return {
        end(error) {
          spanHistogram().observe((deps.clock.now() - startedAt) / 1000, name, error === undefined ? 'ok' : 'error')
        },
      }
    },
    distributions(name) {
      const family = byName.get(name)
      return family instanceof HistogramFamily ? family.distributions() : new Map()
    },
    scalarValues(name) {
      const family = byName.get(name)
      return family instanceof ScalarFamily ? family.scalarValues() : new Map()
    },
    async exposition() {
      registry ??= createRegistry()
      for (const family of unregistered) registry.registerMetric(family as unknown as Metric)
      unregistered = []
      return registry.metrics()
    },
  }
}

const spanDefinition: MetricDefinition = {
  name: 'stratakv_span_duration_seconds',
  help: 'Duration of units of work.',
  labels: ['name', 'outcome'],
}

/** A node in a trie of label values, with one level per label. A leaf's `value` holds the data of one time series. */
interface LabelTrieNode<T> {
  value: T | undefined
  readonly children: Map<string, LabelTrieNode<T>>
}

/** A metric with all its time series, in the shape that prom-client's registry collects. */
abstract class MetricFamily<T> {
  readonly name: string
  readonly help: string
  abstract readonly type: string
  readonly aggregator = 'sum'
  protected readonly labels: readonly string[]
  #root: LabelTrieNode<T> = { value: undefined, children: new Map() }

  constructor(definition: MetricDefinition) {
    this.name = definition.name
    this.help = definition.help
    this.labels = definition.labels ?? []
  }

  /**
   * Returns the value for these labels, creating it if necessary. The lookup avoids string concatenation, because it
   * runs a dozen times per write. A wrong label count is a caller bug but must not fail a request: missing labels are
   * empty, and extra ones are ignored.
   */
  protected getOrCreate(labelValues: readonly string[]): T {
    let node = this.#root
    for (let index = 0; index < this.labels.length; index++) {
      const labelValue = labelValues[index] ?? ''
      let next = node.children.get(labelValue)
      if (next === undefined) {
        next = { value: undefined, children: new Map() }
        node.children.set(labelValue, next)
      }
      node = next
    }
    node.value ??= this.create()
    return node.value
  }

  /** Every value with its labels. */
  protected entries(): readonly (readonly [Record<string, string>, T])[] {
    const result: (readonly [Record<string, string>, T])[] = []
    const visit = (node: LabelTrieNode<T>, labelValues: readonly string[]) => {
      if (node.value !== undefined) {
        result.push([Object.fromEntries(this.labels.map((label, index) => [label, labelValues[index]!])), node.value])
      }
      for (const [labelValue, child] of node.children) visit(child, [...labelValues, labelValue])
    }
    visit(this.#root, [])
    return result
  }

  reset(): void {
    this.#root = { value: undefined, children: new Map() }
  }

  get(): Promise<{ name: string; help: string; type: string; aggregator: string; values: SampleValue[] }> {
    const { name, help, type, aggregator } = this
    return Promise.resolve({ name, help, type, aggregator, values: this.samples() })
  }

  protected abstract create(): T
  protected abstract samples(): SampleValue[]
}

class ScalarFamily extends MetricFamily<{ value: number }> implements Counter, Gauge {
  readonly type: 'counter' | 'gauge'

  constructor(definition: MetricDefinition, type: 'counter' | 'gauge') {
    super(definition)
    this.type = type
    // A metric without labels is exported from the start, with the value 0.
    if (this.labels.length === 0) this.set(0)
  }

  add(amount: number, ...labelValues: readonly string[]): void {
    // A counter must be monotonic, because Prometheus treats a decrease as a process restart.
    if (!(amount >= 0)) return
    this.getOrCreate(labelValues).value += amount
  }

  set(value: number, ...labelValues: readonly string[]): void {
    this.getOrCreate(labelValues).value = value
  }

  protected create(): { value: number } {
    return { value: 0 }
  }

  scalarValues(): ReadonlyMap<string, number> {
    return new Map(this.entries().map(([labels, { value }]) => [Object.values(labels).join(','), value]))
  }

  protected samples(): SampleValue[] {
    return this.entries().map(([labels, { value }]) => ({ value, labels }))
  }
}

interface Distribution {
  /** Number of observations in each bucket. The last entry counts those above the highest bound. */
  readonly counts: Float64Array
  sum: number
}

class HistogramFamily extends MetricFamily<Distribution> implements Histogram {
  readonly type = 'histogram'
  readonly #buckets: readonly number[]

  constructor(definition: HistogramDefinition) {
    super(definition)
    this.#buckets = definition.buckets ?? defaultBuckets
  }

  observe(value: number, ...labelValues: readonly string[]): void {
    const distribution = this.getOrCreate(labelValues)
    let bucket = 0
    while (bucket < this.#buckets.length && value > this.#buckets[bucket]!) bucket++
    distribution.counts[bucket]! += 1
    distribution.sum += value
  }

  protected create(): Distribution {
    return { counts: new Float64Array(this.#buckets.length + 1), sum: 0 }
  }

  distributions(): ReadonlyMap<string, MetricDistribution> {
    return new Map(
      this.entries().map(([labels, { counts, sum }]) => [
        Object.values(labels).join(','),
        { bounds: this.#buckets, counts: counts.slice(), sum },
      ]),
    )
  }

  protected samples(): SampleValue[] {
    const samples: SampleValue[] = []
    for (const [labels, { counts, sum }] of this.entries()) {
      let cumulative = 0
      for (const [index, count] of counts.entries()) {
        cumulative += count
        const le = this.#buckets[index] ?? '+Inf'
        samples.push({ metricName: `${this.name}_bucket`, value: cumulative, labels: { ...labels, le } })
      }
      samples.push({ metricName: `${this.name}_sum`, value: sum, labels })
      samples.push({ metricName: `${this.name}_count`, value: cumulative, labels })
    }
    return samples
  }
}
