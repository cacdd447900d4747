import { availableParallelism, loadavg } from 'node:os'
import type { Reporter, TestCase } from 'vitest/node'

/** Ten times the limit of CONTRIBUTING.md, so that a slow machine does not reach it. */
const maxDurationMs = 20_000

/** Fails a run in which a test took so long that it must be made faster or get the tag `long`. */
export class SlowTestReporter implements Reporter {
  readonly #findings: string[] = []

  onTestCaseResult(test: Pick<TestCase, 'fullName' | 'module' | 'diagnostic'>): void {
    const durationMs = test.diagnostic()?.duration ?? 0
    const overload = Math.max(1, loadavg()[0]! / availableParallelism())
    if (durationMs > maxDurationMs * overload)
      this.#findings.push(`${test.module.relativeModuleId}: "${test.fullName}" took ${Math.round(durationMs / 1000)} s`)
  }

  onTestRunEnd(): void {
    if (this.#findings.length === 0) return
    console.error(`Make these tests faster, or give them the tag "long":\n${this.#findings.join('\n')}`)
    process.exitCode = 1
  }
}
