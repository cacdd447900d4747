import { describe, expect, it } from 'vitest'
import { TestReporter } from '../src/test-reporter.ts'

function tallyOf(...lines: string[]) {
  const printed: string[] = []
  const reporter = new TestReporter((line) => printed.push(line))
  for (const line of lines) reporter.recordLine('raw', line)
  return { reporter, printed }
}

describe('TestReporter', () => {
  it('records the result lines of a program and ignores others', () => {
    const { reporter, printed } = tallyOf(
      'pass put',
      'passing by',
      'fail get: want "a: b", got ""',
      'skip ttl: declined',
    )
    expect(printed).toEqual(['pass raw/put', 'fail raw/get: want "a: b", got ""', 'skip raw/ttl: declined'])
    expect(reporter.summary()).toBe('fail raw/get: want "a: b", got ""\n1 passed, 1 failed, 1 skipped')
  })

  it('does not count a note', () => {
    const { reporter, printed } = tallyOf('note put: 3 retries')
    expect(printed).toEqual(['     raw/put: 3 retries'])
    expect(reporter.summary()).toBe('0 passed, 0 failed, 0 skipped')
  })

  it('fails on one failure, and when no check ran', () => {
    expect(tallyOf('pass a').reporter.exitCode).toBe(0)
    expect(tallyOf('pass a', 'fail b: c').reporter.exitCode).toBe(1)
    expect(tallyOf('skip a: no toolchain').reporter.exitCode).toBe(0)
    expect(tallyOf().reporter.exitCode).toBe(1)
  })
})
