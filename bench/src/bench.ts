import type { Report } from './report.ts'

/** The context of one benchmark run. */
export interface BenchContext {
  /** True for a smoke run that takes only seconds. Its results are not meaningful. */
  readonly quick: boolean
  /** Collects the measurements. The benchmark must call `begin` once, before any other method. */
  readonly report: Report
  /** Seeds every random choice, so the same seed produces the same inputs. */
  readonly seed: number
  /** The commit to compare with (`--against`), for benchmarks that compare builds. */
  readonly against: string | undefined
  /**
   * Returns whether `--only` selects the case, or group of cases, with this name. Always true without `--only`. Call it
   * for every name: the run fails if a word of `--only` has matched none.
   */
  isSelected(caseName: string): boolean
}

/** One benchmark, listed in `registry.ts`. */
export interface Bench {
  /** The name on the command line (`npm run bench -- NAME`), and the `bench` field of every result line. */
  readonly name: string
  /** One-line description, shown in the list of benchmarks. */
  readonly summary: string
  /** Set if `--only` can select individual cases, which is useful when a full run takes most of an hour. */
  readonly hasSelectableCases?: true
  /** Set if the benchmark supports `--against`, which measures another commit in the same run. */
  readonly comparesBuilds?: true
  /** Resolves once all measurements are done and everything that the benchmark started has stopped. */
  run(context: BenchContext): Promise<void>
}
