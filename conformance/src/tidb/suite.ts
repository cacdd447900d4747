import type { TestReporter } from '../test-reporter.ts'

/** What a suite is given. A size that is undefined takes the suite's own default. */
export interface TidbSuiteContext {
  /** The path of `tidb-server`. */
  readonly binary: string
  readonly reporter: TestReporter
  readonly seed: number
  readonly queries: number | undefined
  readonly seconds: number | undefined
  readonly rows: number | undefined
  readonly isVerbose: boolean
}

export interface TidbSuite {
  readonly name: string
  /** One line for the usage text. */
  readonly summary: string
  /** Whether the suite runs when none is named. */
  readonly isDefault: boolean
  /** Reports its checks, and removes what it has started. An exception counts as one failed check. */
  run(context: TidbSuiteContext): Promise<void>
}

/** Runs one check, which fails by throwing and may return details for its line. */
export async function check(reporter: TestReporter, name: string, run: () => Promise<unknown>): Promise<void> {
  try {
    const details = await run()
    reporter.pass(name, typeof details === 'string' ? details : '')
  } catch (error) {
    reporter.fail(name, error instanceof Error ? error.message : String(error))
  }
}
