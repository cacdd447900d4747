import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { encodeBytes } from '@stratakv/wasm'
import { serverConfig, splitRegions } from './api-mode.ts'
import { ProgramFailedError, runProgram } from './child-program.ts'
import type { Toolchain } from './client-programs.ts'
import { runChecks, type Suite, withFreshNode } from './client-suites.ts'

type Client = 'tikv-python' | 'tikv-client'

const timeoutMs = 10 * 60_000
const guide = new URL('../../docs/guides/tikv-for-development.md', import.meta.url)

async function run(command: string, ...args: string[]): Promise<string> {
  const { code, lines } = await runProgram(command, args, timeoutMs)
  if (code !== 0) throw new ProgramFailedError(command, lines.slice(-20).join('\n'))
  return lines.join('\n')
}

/** Installs the wheels that `python-suite/requirements-CLIENT.txt` pins into a virtual environment. */
function pythonToolchain(client: Client, pythonVersion: string): Toolchain {
  const interpreter = `python${pythonVersion}`
  return {
    language: client,
    installHint: `install Python ${pythonVersion} with its venv module to run ${client}`,
    find: () =>
      run(interpreter, '--version').then(
        (version) => ({ version }),
        () => ({ missing: `no ${interpreter} on the PATH` }),
      ),
    async build(conformanceDir) {
      const [environment, sources] = [join(conformanceDir, '.bin', client), join(conformanceDir, 'python-suite')]
      const command = join(environment, 'bin', 'python')
      const requirements = join(sources, `requirements-${client}.txt`)
      await run(interpreter, '-m', 'venv', environment)
      await run(command, '-m', 'pip', 'install', '--only-binary', ':all:', '-r', requirements)
      return { [client]: { command, args: [join(sources, 'checks.py')] } }
    },
  }
}

export const pythonToolchains: readonly Toolchain[] = [
  pythonToolchain('tikv-python', '3.15'),
  // Its latest release, 0.0.4, has wheels for this version only, and no source distribution.
  pythonToolchain('tikv-client', '3.11'),
]

/** @param exampleText selects an example of the guide, which runs after the checks */
function pythonSuite(name: string, client: Client, mode: 'raw' | 'txn', exampleText?: string): Suite {
  return {
    name,
    languages: [client],
    run: ({ programs, reporter }) =>
      withFreshNode(
        reporter,
        name,
        async ({ pdAddress }) => {
          const keys = ['k100', 'k200'].map((key) => Buffer.from(key))
          await splitRegions(pdAddress, mode === 'raw' ? keys : keys.map((key) => encodeBytes(key)))
          const python = programs.get(client)
          await runChecks(reporter, name, python, [name, pdAddress])
          if (exampleText === undefined) return

          const examples = [...(await readFile(guide, 'utf8')).matchAll(/^python3\S* -c '([^']+)'/gm)].map(
            ([, code]) => code!,
          )
          const code = examples.find((each) => each.includes(exampleText))!.replace('127.0.0.1:2379', pdAddress)
          // It exits in the same way as checks.py.
          const output = await run(python.command, '-uc', `${code}\nimport os; os._exit(0)`)
          reporter[output.includes("b'Ulm'") ? 'pass' : 'fail'](`${name}/guide`, output)
        },
        mode === 'raw' ? { config: serverConfig({ version: 'v1ttl' }) } : {},
      ),
  }
}

export const pythonSuites: readonly Suite[] = [
  pythonSuite('tikv-python', 'tikv-python', 'raw', 'tikv.RawClient'),
  pythonSuite('tikv-client-raw', 'tikv-client', 'raw'),
  pythonSuite('tikv-client-txn', 'tikv-client', 'txn', 'TransactionClient'),
]
