import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@stratakv/core'
import { regionKey, serverConfig, splitRegions } from './api-mode.ts'
import { splitKeys, splitKeysSkippedForRust } from './api-version-suites.ts'
import { runProgram } from './child-program.ts'
import { type Language, type ProgramName, withCertificate } from './client-programs.ts'
import { runChecks, type Suite, withFreshNode } from './client-suites.ts'
import { Credentials } from './credentials.ts'
import { poll } from './poll.ts'
import type { StrataNode } from './strata-node.ts'
import type { TestReporter } from './test-reporter.ts'

/** A client that retries a denial for longer than this retries it forever. */
const maxProbeMs = 300_000
/** A node responds without waiting for its audit log. */
const maxAuditDelayMs = 10_000
/** The checks that run GC or destroy a range, which a tenant may not. */
const adminCheckPattern = /^(pass|fail) (gc|unsafe-destroy-range)(: .*|$)/

/** Makes such a check pass only if it was denied. */
function expectDenials(reporter: TestReporter): Pick<TestReporter, 'recordLine' | 'fail'> {
  return {
    fail: (check, reason) => reporter.fail(check, reason),
    recordLine(suite, line) {
      const [, , check, reason] = adminCheckPattern.exec(line) ?? []
      if (check === undefined) reporter.recordLine(suite, line)
      else if (reason!.includes('permission denied')) reporter.pass(`${suite}/${check}-is-denied`)
      else reporter.fail(`${suite}/${check}-is-denied`, line)
    },
  }
}

/** The denials in a node's audit log. */
export async function readDenials({
  dataDir,
}: StrataNode): Promise<{ identity: string; operation: string; reason: string }[]> {
  const lines = (await readFile(join(dataDir, 'audit.log'), 'utf8')).split('\n').filter(Boolean)
  return lines.map((line) => JSON.parse(line)).filter(({ event }) => event === 'denied')
}

/**
 * Runs a client's usual checks as a tenant with `write`, and then has a reader and another tenant try to read and write.
 * @param keyspace `undefined` for API V1
 */
function accessSuite(
  name: string,
  language: Language,
  program: ProgramName,
  keyspace: string | undefined,
  commands: readonly ('raw' | 'txn')[],
): Suite {
  const keyspaceArgs = keyspace === undefined || keyspace === 'DEFAULT' ? [] : ['--keyspace', keyspace]
  const args = [...(keyspace === undefined || language === 'rust' ? [] : ['--api', 'v2']), ...keyspaceArgs]
  return {
    name,
    languages: [language],
    async run({ programs, reporter }) {
      const directory = await mkdtemp(join(tmpdir(), 'stratakv-tls-'))
      const credentials = await Credentials.create(directory, ['writer', 'reader', 'other'])
      const as = (identity: string) => withCertificate(programs.get(program), credentials.of(identity))

      async function probe(node: StrataNode, identity: string, mode: string, expected: RegExp): Promise<void> {
        const { command, args: prefix } = as(identity)
        const { lines, timedOut } = await runProgram(
          command,
          [...prefix, 'probe', '--pd', node.pdAddress, '--mode', mode, ...args],
          maxProbeMs,
        )
        const outcome = lines.filter((line) => /^(allowed|denied) /.test(line)).join(', ')
        const checkName = `${name}/${identity}-${mode}`
        if (timedOut || !expected.test(outcome))
          return reporter.fail(
            checkName,
            `${timedOut ? 'timed out: ' : ''}${outcome} | ${lines.slice(-30).join(' | ')}`,
          )
        await poll(systemClock(), maxAuditDelayMs, 'the denial was not logged', async () =>
          assert((await readDenials(node)).some((denial) => denial.identity === identity)),
        ).then(
          () => reporter.pass(checkName),
          (error) => reporter.fail(checkName, String(error)),
        )
      }

      async function check(node: StrataNode, command: 'raw' | 'txn'): Promise<void> {
        const pd = [node.pdAddress]
        await credentials.grant(pd, 'writer', 'write', keyspace)
        await credentials.grant(pd, 'reader', 'read', keyspace)
        if (keyspace !== undefined) await credentials.grant(pd, 'other', 'write', 'other')
        const userKeys = splitKeys[command].filter(
          (key) => language !== 'rust' || !splitKeysSkippedForRust.includes(key),
        )
        const keys = userKeys.map((key) => regionKey({ version: 'v2' }, command, keyspace === 'DEFAULT' ? 0 : 1, key))
        if (keyspace !== undefined) await splitRegions(node.pdAddress, keys, credentials.of('node'))
        await runChecks(language === 'rust' ? expectDenials(reporter) : reporter, `${name}/${command}`, as('writer'), [
          command,
          '--pd',
          node.pdAddress,
          ...args,
        ])
        if (language === 'java' && command === 'txn') return
        await Promise.all([
          probe(node, 'reader', command, /^allowed connect, allowed read, denied write/),
          probe(node, 'other', command, /^(allowed connect, )?denied (connect|read)/),
        ])
      }

      const config = `${keyspace === undefined ? '' : serverConfig({ version: 'v2' })}${credentials.config()}`
      for (const command of commands)
        await withFreshNode(reporter, `${name}/${command}`, (node) => check(node, command), { config })
      await rm(directory, { recursive: true })
    },
  }
}

export const accessSuites: readonly Suite[] = [
  accessSuite('access-head-v1', 'go', 'clientsHead', undefined, ['raw', 'txn']),
  accessSuite('access-head-v2', 'go', 'clientsHead', 'orders', ['raw', 'txn']),
  accessSuite('access-2022-v1', 'go', 'clients2022', undefined, ['raw', 'txn']),
  accessSuite('access-2022-v2', 'go', 'clients2022', 'DEFAULT', ['raw']),
  accessSuite('access-rust-v1', 'rust', 'rust', undefined, ['raw', 'txn']),
  accessSuite('access-rust-v2', 'rust', 'rust', 'orders', ['raw', 'txn']),
  accessSuite('access-java-v1', 'java', 'java', undefined, ['raw', 'txn']),
  accessSuite('access-java-v2', 'java', 'java', 'DEFAULT', ['raw']),
]
