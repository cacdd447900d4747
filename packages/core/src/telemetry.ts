/** Name and labels of a metric. Metrics that also exist in TiKV use TiKV's names. */
export interface MetricDefinition {
  readonly name: string
  readonly help: string
  /**
   * Label names. Keep label cardinality low, because every combination stays in memory for the lifetime of the node.
   */
  readonly labels?: readonly string[]
}

/** The name, labels and buckets of a histogram. */
export interface HistogramDefinition extends MetricDefinition {
  /**
   * Ascending upper bounds of the buckets. Default: TiKV's duration buckets, which are 20 bounds that start at 0.0005
   * seconds and double each time.
   */
  readonly buckets?: readonly number[]
}

/** A monotonically increasing metric. */
export interface Counter {
  /** `labelValues` are in the order of the definition's `labels`. */
  add(amount: number, ...labelValues: readonly string[]): void
}

/** A metric whose value can rise and fall. */
export interface Gauge {
  set(value: number, ...labelValues: readonly string[]): void
}

/** A metric that counts observed values in buckets. */
export interface Histogram {
  observe(value: number, ...labelValues: readonly string[]): void
}

/** A timed unit of work, for tracing. */
export interface Span {
  end(error?: unknown): void
}

/**
 * Collects metrics about the running node. Declaring a name twice returns the same metric. No call throws or blocks.
 */
export interface Telemetry {
  counter(definition: MetricDefinition): Counter
  gauge(definition: MetricDefinition): Gauge
  histogram(definition: HistogramDefinition): Histogram
  /** Starts a span, which lasts until its `end` is called. */
  span(name: string): Span
}

/** Returns a no-op {@link Telemetry}, for a node without metrics. */
export function noTelemetry(): Telemetry {
  const counter: Counter = { add() {} }
  const gauge: Gauge = { set() {} }
  const histogram: Histogram = { observe() {} }
  const span: Span = { end() {} }
  return { counter: () => counter, gauge: () => gauge, histogram: () => histogram, span: () => span }
}

/** A {@link Telemetry} that keeps its metrics, for Prometheus and the dashboard. */
export interface PrometheusTelemetry extends Telemetry {
  /** All metrics in Prometheus' text format, version 0.0.4. */
  exposition(): Promise<string>
  /** Returns a histogram's distributions, keyed by comma-joined label values. Empty if there is no such metric. */
  distributions(name: string): ReadonlyMap<string, MetricDistribution>
  /** Returns a counter's or gauge's values, keyed by comma-joined label values. Empty if there is no such metric. */
  scalarValues(name: string): ReadonlyMap<string, number>
}

/** A snapshot of a histogram for one combination of label values. */
export interface MetricDistribution {
  /** Upper bounds of the buckets, ascending. */
  readonly bounds: readonly number[]
  /** Number of observations in each bucket. The last entry counts those above the highest bound. */
  readonly counts: Float64Array
  /** Sum of all observations. */
  readonly sum: number
}
