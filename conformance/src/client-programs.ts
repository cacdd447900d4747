import { fileURLToPath } from 'node:url'
import { ProgramFailedError } from './child-program.ts'
import type { Credentials } from './credentials.ts'
import type { TestReporter } from './test-reporter.ts'

const conformanceDir = fileURLToPath(new URL('..', import.meta.url))

/** The test programs, named after the client that they use. */
export type ProgramName =
  /** Our test programs, built with client-go from July 2022. */
  | 'clients2022'
  /** The same programs, built with the latest client-go. */
  | 'clientsHead'
  /** The workloads of go-ycsb and its driver for TiKV, both unmodified. */
  | 'goYcsb'
  /** Our test programs, built with client-rust. */
  | 'rust'
  /** Our test programs, built with client-java. */
  | 'java'
  /** Our test program for the Python clients, in an environment with `tikv-python`. */
  | 'tikv-python'
  /** The same program, in an environment with `tikv-client`. */
  | 'tikv-client'
  /** Our test program, built with the raft-engine crate version that TiKV 6.1 used. */
  | 'raftEngine02'
  /** The same program, built with the latest raft-engine crate. */
  | 'raftEngine04'
  /** The etcd server, unmodified. */
  | 'etcd'
  /** etcd's command-line client, unmodified. */
  | 'etcdctl'
  /** Our test program, built with etcd's Go client and its `concurrency` package. */
  | 'etcdConcurrency'

/** A toolchain that a suite needs. */
export type Language = 'go' | 'rust' | 'java' | 'tikv-python' | 'tikv-client' | 'raft-engine' | 'etcd'

/** An executable, and the arguments that precede the test program's own arguments. */
export interface ClientProgram {
  readonly command: string
  readonly args: readonly string[]
}

export type BuiltPrograms = Partial<Readonly<Record<ProgramName, ClientProgram>>>

/** One language's compiler on this machine, and the programs that it builds. */
export interface Toolchain {
  readonly language: Language
  /** Shown when the toolchain is missing: what to install, and why. */
  readonly installHint: string
  find(): Promise<{ readonly version: string } | { readonly missing: string }>
  /**
   * Builds the programs into `conformanceDir/.bin`.
   *
   * @throws ProgramFailedError with the last lines of the compiler output
   */
  build(conformanceDir: string): Promise<BuiltPrograms>
}

/** The test programs that were built. A suite may only request programs of the toolchains in its `languages`. */
export class ClientPrograms {
  private readonly built: BuiltPrograms

  constructor(built: BuiltPrograms) {
    this.built = built
  }

  get(name: ProgramName): ClientProgram {
    const program = this.built[name]
    if (!program) throw new Error(`the program ${name} was not built: add its toolchain to the suite's languages`)
    return program
  }
}

/**
 * Builds the programs of each toolchain. A missing toolchain is reported as skipped, or as
 * failed in CI, and does not affect the other languages.
 */
export async function buildPrograms(
  reporter: TestReporter,
  toolchains: readonly Toolchain[],
): Promise<{ readonly programs: ClientPrograms; readonly languages: ReadonlySet<Language> }> {
  const languages = new Set<Language>()
  let built: BuiltPrograms = {}
  for (const { language, installHint, find, build } of toolchains) {
    const found = await find()
    if ('missing' in found) {
      reporter[process.env.CI ? 'fail' : 'skip'](language, `${found.missing}; ${installHint}`)
      continue
    }
    console.log(`building the clients with ${found.version}`)
    try {
      built = { ...built, ...(await build(conformanceDir)) }
      languages.add(language)
    } catch (error) {
      if (!(error instanceof ProgramFailedError)) throw error
      reporter.fail(`${language}/build`, error.message.replaceAll('\n', ' | '))
    }
  }
  return { programs: new ClientPrograms(built), languages }
}

/** Makes a program connect with TLS. */
export function withCertificate(
  { command, args }: ClientProgram,
  { caPath, certPath, keyPath }: ReturnType<Credentials['of']>,
) {
  return { command: 'env', args: [`TLS_CA=${caPath}`, `TLS_CERT=${certPath}`, `TLS_KEY=${keyPath}`, command, ...args] }
}
