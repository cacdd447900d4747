import { runProgram } from './child-program.ts'
import type { ClientProgram, ClientPrograms, Language, ProgramName } from './client-programs.ts'
import { StrataNode, type StrataNodeOptions } from './strata-node.ts'
import type { TestReporter } from './test-reporter.ts'

/** The programs, reporter and options that the runner passes to a suite. */
export interface SuiteContext {
  readonly programs: ClientPrograms
  readonly reporter: TestReporter
  /** If true, suites run their long variants instead of the short ones that CI uses. */
  readonly long: boolean
  /**
   * Whether exceeding a latency limit fails a check. False with `--fast`, which CI runs alongside other work;
   * latencies are then only printed.
   */
  readonly checksLatency: boolean
  /** Seed for randomized suites, used to reproduce a failure. */
  readonly seed?: number
}

/** A group of checks that runs on its own node or cluster. `name` is the argument of `--only`. */
export interface Suite {
  readonly name: string
  /** The toolchains of all programs that the suite runs. The suite is skipped if any of these toolchains is missing. */
  readonly languages: readonly Language[]
  /** If set, `--fast` skips the suite and prints this reason. */
  readonly fastSkipReason?: string
  run(context: SuiteContext): Promise<void>
}

const maxProgramMs = 10 * 60_000

/**
 * Runs one of our test programs and records its result lines. Every output line is also passed to `onLine`. An abnormal
 * exit without a `fail` line is a failure too.
 */
export async function runChecks(
  reporter: Pick<TestReporter, 'recordLine' | 'fail'>,
  suite: string,
  program: ClientProgram,
  args: readonly string[],
  onLine: (line: string) => void = () => {},
): Promise<void> {
  let hasFailure = false
  const { code, signal, lines, timedOut } = await runProgram(
    program.command,
    [...program.args, ...args],
    maxProgramMs,
    {
      onLine: (line) => {
        reporter.recordLine(suite, line)
        hasFailure ||= line.startsWith('fail ')
        onLine(line)
      },
    },
  )
  if (code !== 0 && !hasFailure) {
    const exitDescription = timedOut
      ? `timed out after ${maxProgramMs / 60_000} minutes`
      : `exited with ${signal ?? code}`
    reporter.fail(suite, `${args[0]} ${exitDescription}: ${lines.slice(-5).join(' | ')}`)
  }
}

/**
 * Runs `body` on a fresh node, checks that the node is still running afterwards and shuts down cleanly, and deletes its
 * data.
 */
export async function withFreshNode(
  reporter: TestReporter,
  suite: string,
  body: (node: StrataNode) => Promise<void>,
  options: StrataNodeOptions = {},
): Promise<void> {
  const node = await StrataNode.start(options)
  try {
    await body(node)
    await node.stop()
    reporter.pass(`${suite}/clean-shutdown`)
  } catch (error) {
    reporter.fail(suite, error instanceof Error ? error.message : String(error))
  } finally {
    await node.remove()
  }
}

/** Creates a suite that runs one test program against a fresh node. */
function clientSuite(
  name: string,
  language: Language,
  program: ProgramName,
  command: string,
  {
    extraArgs = () => [],
    fastSkipReason,
  }: { readonly extraArgs?: (programs: ClientPrograms) => readonly string[]; readonly fastSkipReason?: string } = {},
): Suite {
  return {
    name,
    languages: [language],
    ...(fastSkipReason !== undefined && { fastSkipReason }),
    run: ({ programs, reporter }) =>
      withFreshNode(reporter, name, (node) =>
        runChecks(reporter, name, programs.get(program), [command, '--pd', node.pdAddress, ...extraArgs(programs)]),
      ),
  }
}

/** Faults that a client must recover from by itself, at rates within its retry budget. */
const faultRules = [
  'Raw*: NotLeader 5%',
  'Raw*: EpochNotMatch 5%',
  'Raw*: StaleCommand 2%',
  'Raw*: delay 1..10ms 5%',
  'Raw*: ServerIsBusy after 100 times 1',
  'Get*: delay 1..10ms 20%',
]

/**
 * Creates a suite that runs the RawKV checks with injected faults. Every fault must fire, and the client must retry and
 * return correct results.
 */
function createFaultInjectionSuite(name: string, program: ProgramName): Suite {
  return {
    name,
    languages: ['go'],
    run: ({ programs, reporter }) =>
      withFreshNode(
        reporter,
        name,
        async (node) => {
          await runChecks(reporter, name, programs.get(program), ['raw', '--pd', node.pdAddress])
          const { rules } = (await (await fetch(`http://${node.statusAddress}/faults`)).json()) as FaultReport
          const unfired = rules.filter(({ firedCount }) => firedCount === 0).map(({ text }) => text)
          if (rules.length === faultRules.length && unfired.length === 0) reporter.pass(`${name}/every-fault-fired`)
          else reporter.fail(`${name}/every-fault-fired`, `not fired: ${unfired.join(', ')}`)
        },
        { faultRules },
      ),
  }
}

interface FaultReport {
  readonly rules: readonly { readonly text: string; readonly firedCount: number }[]
}

export const clientSuites: readonly Suite[] = [
  clientSuite('raw-2022', 'go', 'clients2022', 'raw'),
  clientSuite('raw-head', 'go', 'clientsHead', 'raw'),
  createFaultInjectionSuite('raw-head-faults', 'clientsHead'),
  clientSuite('txn-2022', 'go', 'clients2022', 'txn', {
    fastSkipReason: 'txn-head runs the same checks, and ycsb-txn covers this client-go revision',
  }),
  clientSuite('txn-head', 'go', 'clientsHead', 'txn'),
  clientSuite('pessimistic-2022', 'go', 'clients2022', 'pessimistic', {
    fastSkipReason: 'pessimistic-head runs the same checks',
  }),
  clientSuite('pessimistic-head', 'go', 'clientsHead', 'pessimistic'),
  // Runs one worker on each client-go revision, to check that the revisions interoperate.
  clientSuite('counters', 'go', 'clientsHead', 'counters', {
    extraArgs: (programs) => ['--other-worker', programs.get('clients2022').command, '--seconds', '2'],
  }),
  clientSuite('raw-rust', 'rust', 'rust', 'raw'),
  clientSuite('txn-rust', 'rust', 'rust', 'txn'),
  clientSuite('raw-java', 'java', 'java', 'raw'),
  clientSuite('txn-java', 'java', 'java', 'txn'),
]
