/** Prints one line per check and counts the results. The summary repeats the failures, which may have scrolled away. */
export class TestReporter {
  private passed = 0
  private readonly failures: string[] = []
  private skipped = 0
  private readonly print: (line: string) => void

  constructor(print: (line: string) => void) {
    this.print = print
  }

  pass(check: string, details = ''): void {
    this.passed++
    this.print(`pass ${check}${details && `: ${details}`}`)
  }

  fail(check: string, reason: string): void {
    const failure = `fail ${check}: ${reason}`
    this.failures.push(failure)
    this.print(failure)
  }

  skip(check: string, reason: string): void {
    this.skipped++
    this.print(`skip ${check}: ${reason}`)
  }

  /**
   * Records a line from a client program: `pass NAME`, `fail NAME: reason`, `skip NAME: reason` or `note ...`. Other
   * lines are ignored.
   */
  recordLine(suite: string, line: string): void {
    const [, outcome, rest = ''] = /^(pass|fail|skip|note) (.*)$/.exec(line) ?? []
    if (outcome === undefined) return
    if (outcome === 'note') {
      this.print(`     ${suite}/${rest}`)
      return
    }
    const colon = rest.indexOf(': ')
    const check = `${suite}/${colon < 0 ? rest : rest.slice(0, colon)}`
    const reason = colon < 0 ? '' : rest.slice(colon + 2)
    if (outcome === 'pass') this.pass(check)
    else if (outcome === 'skip') this.skip(check, reason)
    else this.fail(check, reason)
  }

  summary(): string {
    return [...this.failures, `${this.passed} passed, ${this.failures.length} failed, ${this.skipped} skipped`].join(
      '\n',
    )
  }

  /** 0 if at least one check ran and none failed. */
  get exitCode(): number {
    return this.failures.length === 0 && this.passed + this.skipped > 0 ? 0 : 1
  }
}
