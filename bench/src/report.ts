import { cpus } from 'node:os'
import { formatColumns } from './columns.ts'

/** Whether higher or lower values of a metric are better. */
export type Better = 'higher' | 'lower'

/** One measurement of one implementation. */
export interface Measurement {
  /** What was done and on which input, for example `crc32/64B`. */
  readonly case: string
  /** The implementation, for example `stratakv` or `zlib.crc32`. */
  readonly impl: string
  readonly value: number
  /** For example `ops/s`, `ms`, `MiB/s`. */
  readonly unit: string
  readonly better: Better
  /** Further fields of the JSON line, such as the single runs behind a median. */
  readonly details?: Readonly<Record<string, number | readonly number[]>>
  /** Extra table columns, by title. Not part of the JSON line. */
  readonly extraColumns?: Readonly<Record<string, string>>
}

/** StrataKV's result relative to one baseline, in one case. */
export interface Ratio {
  readonly case: string
  /** StrataKV's value divided by the baseline's value. */
  readonly ratio: number
  /** The baseline's `impl`. */
  readonly against: string
  /**
   * Whether higher or lower measured values are better. A ratio of 2 means that StrataKV is twice as good with
   * `higher`, and half as good with `lower`.
   */
  readonly better: Better
  /** For a benchmark that repeats its measurement on several processes. The fields become part of the JSON line. */
  readonly uncertainty?: {
    /** The 95% confidence interval of the ratio. */
    readonly low: number
    readonly high: number
    /** False if a comparison of two equal systems could have given this ratio. */
    readonly measurable: boolean
  }
}

/** The benchmark parameters printed in the header, such as sizes, counts and durability settings. */
export type BenchInputs = Readonly<Record<string, string | number | boolean | readonly (string | number)[]>>

/** Collects one benchmark's results and prints them: JSON lines as they arrive, and a table at the end. */
export interface Report {
  /** Prints the header. Must be called once, before the first measurement. */
  begin(inputs: BenchInputs): void
  measure(measurement: Measurement): void
  ratio(ratio: Ratio): void
  /** Adds an explanatory note under the table. */
  note(sentence: string): void
  /** Adds a note about a failed check. The benchmark goes on, but the runner exits with an error. */
  fail(sentence: string): void
  readonly hasFailed: boolean
  /** Prints the table. Called by the runner. */
  end(): void
}

/** The header fields and output sinks of a report. */
export interface ReportOptions {
  readonly bench: string
  /** The measured commit, from `describeCommit`. */
  readonly commit: string
  /** The day of the run in UTC, as `YYYY-MM-DD`. */
  readonly date: string
  readonly seed: number
  readonly quick: boolean
  /** Whether to print JSON lines in addition to the table. */
  readonly json: boolean
  /** Writes one line, given without its newline. */
  writeJson(line: string): void
  /** Writes one line, given without its newline. */
  writeTable(line: string): void
}

export function createReport(options: ReportOptions): Report {
  const { bench } = options
  const measurements: Measurement[] = []
  const ratios: Ratio[] = []
  const notes: string[] = []
  let hasFailed = false
  const cpu = cpus()
  const header = {
    bench,
    commit: options.commit,
    date: options.date,
    cpu: cpu[0]?.model.trim() ?? 'unknown',
    cpuCount: cpu.length,
    node: process.version,
    platform: `${process.platform}-${process.arch}`,
    seed: options.seed,
    quick: options.quick,
  }
  const emitJson = (line: object): void => {
    if (options.json) options.writeJson(JSON.stringify(line))
  }

  return {
    begin(inputs) {
      emitJson({ ...header, inputs })
      options.writeTable(
        `${bench}: ${header.cpu} x${header.cpuCount}, Node ${header.node}, seed ${header.seed}, commit ${header.commit}`,
      )
      options.writeTable(
        `inputs: ${JSON.stringify(inputs)}${options.quick ? ' (quick run: results are not meaningful)' : ''}`,
      )
    },
    measure(measurement) {
      measurements.push(measurement)
      const { case: name, impl, value, unit, better, details } = measurement
      emitJson({ bench, case: name, impl, value: roundToSignificantDigits(value), unit, better, ...details })
    },
    ratio(ratio) {
      ratios.push(ratio)
      const { uncertainty } = ratio
      emitJson({
        bench,
        case: ratio.case,
        ratio: roundToSignificantDigits(ratio.ratio),
        against: ratio.against,
        better: ratio.better,
        ...(uncertainty && {
          low: roundToSignificantDigits(uncertainty.low),
          high: roundToSignificantDigits(uncertainty.high),
          measurable: uncertainty.measurable,
        }),
      })
    },
    note(sentence) {
      notes.push(sentence)
    },
    fail(sentence) {
      notes.push(`Failed: ${sentence}`)
      hasFailed = true
    },
    get hasFailed() {
      return hasFailed
    },
    end() {
      for (const line of formatTable(measurements, ratios)) options.writeTable(line)
      for (const note of notes) options.writeTable(note)
    },
  }
}

/**
 * Formats one row per measurement. A case name appears only in its first row, and each baseline's row shows the ratio
 * of StrataKV to that baseline.
 */
function formatTable(measurements: readonly Measurement[], ratios: readonly Ratio[]): string[] {
  const extraTitles = [...new Set(measurements.flatMap((measurement) => Object.keys(measurement.extraColumns ?? {})))]
  const titles = ['case', 'impl', 'value', 'unit', ...extraTitles, 'ours / theirs']
  let previousCase = ''
  const rows = measurements.map((measurement) => {
    const ratio = ratios.find((each) => each.case === measurement.case && each.against === measurement.impl)
    const caseCell = measurement.case === previousCase ? '' : measurement.case
    previousCase = measurement.case
    return [
      caseCell,
      measurement.impl,
      roundToSignificantDigits(measurement.value).toLocaleString('en-US', { maximumFractionDigits: 3 }),
      measurement.unit,
      ...extraTitles.map((title) => measurement.extraColumns?.[title] ?? ''),
      ratio ? formatRatio(ratio) : '',
    ]
  })
  return formatColumns(rows, titles, ['left', 'left', 'right', 'left', ...extraTitles.map(() => 'right' as const)])
}

function formatRatio({ ratio, better, uncertainty }: Ratio): string {
  const interval = uncertainty ? `${uncertainty.low.toFixed(2)} to ${uncertainty.high.toFixed(2)}, ` : ''
  const verdict = uncertainty?.measurable === false ? 'no measurable difference' : `${better} is better`
  return `${ratio.toFixed(2)} (${interval}${verdict})`
}

/** Rounds to four significant digits. Further digits would be noise. */
function roundToSignificantDigits(value: number): number {
  return Number(value.toPrecision(4))
}
