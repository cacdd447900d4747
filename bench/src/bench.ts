import type { Report } from './report.ts'

/** The context of one benchmark run. */
export interface BenchContext {
  /** True for a smoke run that takes seconds. Its results must not be quoted. */
  readonly quick: boolean
  /** Where measurements go. The runner has created it; the benchmark calls `begin` once, before anything else. */
  readonly report: Report
  /** Seeds every random choice, so the same seed produces the same inputs. */
  readonly seed: number
  /** The commit to compare with (`--against`), for benchmarks that compare builds. */
  readonly against: string | undefined
  /** Whether `--only` selects this part of the benchmark. `part` is the name that its cases share. */
  wants(part: string): boolean
}

/** One benchmark, listed in `registry.ts`. */
export interface Bench {
  /** As typed after `npm run bench --`, and the `bench` field of every line. */
  readonly name: string
  /** One line for the list. */
  readonly summary: string
  /** The benchmark's parts can be run separately, because together they take most of an hour. */
  readonly hasParts?: true
  /** The benchmark can measure another commit in the same run: `--against`. */
  readonly comparesBuilds?: true
  /** Resolves once all measurements are done and everything it started has stopped. */
  run(context: BenchContext): Promise<void>
}
