import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock, SeededRandom } from '@stratakv/core'
import { buildPrograms, type ClientProgram, withCertificate } from '../client-programs.ts'
import type { Credentials } from '../credentials.ts'
import { goHeadToolchain } from '../go-toolchain.ts'
import { javaToolchain } from '../java-toolchain.ts'
import { rustToolchain } from '../rust-toolchain.ts'
import type { TestReporter } from '../test-reporter.ts'
import type { ClientWorkload } from './client-workload.ts'
import { KvWorkload } from './kv-workload.ts'
import { ProgramClient } from './program-client.ts'
import { ProgramWorkload, type TxnMode } from './program-workload.ts'
import type { Workloads } from './workloads.ts'

/** The clients that can run beside `@stratakv/client`, which always runs. */
export const clientNames = ['go', 'rust', 'java', 'kv'] as const
export type ClientName = (typeof clientNames)[number]

const withAllCommits = (...locks: TxnMode['lock'][]): TxnMode[] =>
  locks.flatMap((lock) => (['2pc', 'async', '1pc', 'async+1pc'] as const).map((commit) => ({ lock, commit })))

const programClients = {
  go: {
    toolchain: goHeadToolchain,
    program: 'clientsHead',
    flags: ['--api', 'v2'],
    modes: withAllCommits('optimistic', 'pessimistic', 'fair'),
  },
  rust: {
    toolchain: rustToolchain,
    program: 'rust',
    flags: ['--keyspace', 'DEFAULT'],
    modes: withAllCommits('optimistic', 'pessimistic'),
  },
  java: {
    toolchain: javaToolchain,
    program: 'java',
    flags: ['--api', 'v2'],
    modes: [{ lock: 'optimistic', commit: '2pc' }],
  },
} as const

export interface ClientsDeps {
  readonly pd: readonly string[]
  readonly security: ReturnType<Credentials['of']> | undefined
  readonly directory: string
  readonly clock: Clock
  readonly random: SeededRandom
  readonly fail: (error: unknown) => void
}

/** Creates the workloads of an epoch. */
export type ClientFactory = (deps: ClientsDeps, workloads: Workloads, epochNumber: number) => ClientWorkload[]

/** Builds the programs of the clients. One whose toolchain is missing is reported and left out. */
export async function buildClients(names: readonly ClientName[], reporter: TestReporter): Promise<ClientFactory> {
  const selected = names.flatMap((name) => (name === 'kv' ? [] : [{ name, ...programClients[name] }]))
  const toolchains = selected.map(({ toolchain }) => toolchain)
  const { programs, languages } = await buildPrograms(reporter, toolchains)
  const available = selected.filter(({ name }) => languages.has(name))
  return (deps, workloads, epochNumber) => {
    const randomOf = (name: string) => deps.random.fork(`${name} ${epochNumber}`)
    return [
      ...available.map(({ name, program, flags, modes }) => {
        const client = startProgram(name, programs.get(program), flags, deps)
        return new ProgramWorkload(name, modes, { client, workloads, clock: deps.clock, random: randomOf(name) })
      }),
      ...(names.includes('kv') ? [new KvWorkload({ ...deps, random: randomOf('kv'), epochNumber })] : []),
    ]
  }
}

function startProgram(
  name: string,
  program: ClientProgram,
  flags: readonly string[],
  deps: ClientsDeps,
): ProgramClient {
  const { pd, security, directory, clock, fail } = deps
  const { command, args } = security ? withCertificate(program, security) : program
  const log = (line: string) =>
    appendFileSync(join(directory, `client-${name}.log`), `${(clock.now() / 1000).toFixed(3)} ${line}\n`)
  return new ProgramClient(
    { command, args: [...args, 'operations', '--pd', pd.join(), ...flags] },
    {
      clock,
      log,
      fail: (error) => fail(`the ${name} client failed: ${error.message}`),
    },
  )
}
