import type { Reporter, TestCase } from 'vitest/node'

/** Five times the limit of CONTRIBUTING.md, so that a slow machine rarely reaches it. */
const maxDurationMs = 10_000

/** Lists the tests that should be made faster or get the tag `long`. It only warns, because the machine may be the cause. */
export class SlowTestReporter implements Reporter {
  readonly #findings: string[] = []

  onTestCaseResult(test: Pick<TestCase, 'fullName' | 'module' | 'diagnostic' | 'tags'>): void {
    const durationMs = test.diagnostic()?.duration ?? 0
    if (durationMs > maxDurationMs && !test.tags.includes('long'))
      this.#findings.push(`${test.module.relativeModuleId}: "${test.fullName}" took ${Math.round(durationMs / 1000)} s`)
  }

  onTestRunEnd(): void {
    if (this.#findings.length === 0) return
    const advice = 'Unless this machine is slow or busy, make these tests faster, or give them the tag "long"'
    console.warn(`${advice}:\n${this.#findings.join('\n')}`)
  }
}
