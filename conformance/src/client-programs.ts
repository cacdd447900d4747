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
  /** Our test program for the two Python clients. */
  | 'python'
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
export type Language = 'go' | 'rust' | 'java' | 'python' | 'raft-engine' | 'etcd'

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
