import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, randomBelow, sleep, systemClock, systemRandom } from '@stratakv/core'
import { ChildProgram } from './child-program.ts'
import type { Language, ProgramName } from './client-programs.ts'
import { runChecks, type Suite, withFreshNode } from './client-suites.ts'
import type { StrataNode } from './strata-node.ts'
import type { Api } from './ycsb.ts'

/**
 * Number of writes that a restarted node must acknowledge before it is killed again, to prove that the workload is
 * running.
 */
const minAcknowledged = 300
/** Timeout for the writer to make progress after a restart. Client backoff takes seconds, not minutes. */
const progressTimeoutMs = 90_000
const pollIntervalMs = 50
const maxWriterStopMs = 60_000

interface KillSuiteOptions {
  readonly name: string
  readonly api: Api
  readonly language: Language
  readonly writer: ProgramName
  readonly killCount: number
  readonly longRunKillCount: number
  readonly fastSkipReason?: string
}

/**
 * Repeatedly kills the node under load with SIGKILL and restarts it on the same directory and ports, then verifies
 * every acknowledged write. Verification always uses client-go, regardless of the writer.
 */
function killSuite({ name, api, language, writer: writerName, fastSkipReason, ...options }: KillSuiteOptions): Suite {
  return {
    name,
    languages: language === 'go' ? ['go'] : [language, 'go'],
    ...(fastSkipReason === undefined ? {} : { fastSkipReason }),
    run: ({ programs, reporter, long }) =>
      withFreshNode(reporter, name, async (node) => {
        const killCount = long ? options.longRunKillCount : options.killCount
        // The writer records each acknowledged write in this journal, outside the node's data directory.
        const journal = join(node.dataDir, '..', 'journal')
        const targetArgs = ['--pd', node.pdAddress, '--mode', api, '--journal', journal]
        const lines: string[] = []
        const { command, args } = programs.get(writerName)
        const writer = new ChildProgram(command, [...args, 'journal-write', ...targetArgs], {
          onLine: (line) => {
            lines.push(line)
            reporter.recordLine(name, line)
          },
        })
        try {
          for (let kill = 1; kill <= killCount; kill++) await killOnce(node, writer, journal)
          await waitForJournalGrowth(journal, minAcknowledged, writer)
        } finally {
          const exitStatus = await writer.stop('SIGTERM', maxWriterStopMs)
          if (exitStatus.code !== 0)
            reporter.fail(`${name}/writer`, `exited with ${exitStatus.signal ?? exitStatus.code}: ${lines.join(' | ')}`)
        }
        // Kill the node once more right after the last write, before it has had idle time to flush.
        await node.kill()
        await node.restart()
        reporter.pass(`${name}/restarts`, `${killCount + 1} kills, ${await lineCount(journal)} acknowledgements`)
        await runChecks(reporter, name, programs.get('clientsHead'), ['journal-check', ...targetArgs])
      }),
  }
}

async function killOnce(node: StrataNode, writer: ChildProgram, journal: string, clock = systemClock()): Promise<void> {
  await waitForJournalGrowth(journal, minAcknowledged, writer, clock)
  await sleep(clock, randomBelow(systemRandom(), 1000))
  await node.kill()
  await node.restart()
}

/** Resolves once the journal has grown by `extraLineCount` lines. */
async function waitForJournalGrowth(
  journal: string,
  extraLineCount: number,
  writer: ChildProgram,
  clock: Clock = systemClock(),
): Promise<void> {
  const targetLineCount = (await lineCount(journal)) + extraLineCount
  const deadline = clock.now() + progressTimeoutMs
  let hasWriterExited = false
  void writer.exited.finally(() => {
    hasWriterExited = true
  })
  while ((await lineCount(journal)) < targetLineCount) {
    if (hasWriterExited) throw new Error('the writer exited early')
    if (clock.now() > deadline)
      throw new Error(`fewer than ${extraLineCount} writes acknowledged within ${progressTimeoutMs / 1000} s`)
    await sleep(clock, pollIntervalMs)
  }
}

async function lineCount(journal: string): Promise<number> {
  const { size } = await stat(journal).catch(() => ({ size: 0 }))
  if (size === 0) return 0
  const content = await readFile(journal)
  let count = 0
  for (let offset = content.indexOf(10); offset >= 0; offset = content.indexOf(10, offset + 1)) count++
  return count
}

const apis = ['raw', 'txn'] as const

export const killSuites: readonly Suite[] = [
  ...apis.map((api) =>
    killSuite({ name: `kill-${api}`, api, language: 'go', writer: 'clientsHead', killCount: 3, longRunKillCount: 10 }),
  ),
  ...(['rust', 'java'] as const).flatMap((language) =>
    apis.map((api) =>
      killSuite({
        name: `kill-${language}-${api}`,
        api,
        language,
        writer: language,
        killCount: 1,
        longRunKillCount: 5,
        fastSkipReason: 'crash recovery does not depend on which client wrote the data',
      }),
    ),
  ),
]
