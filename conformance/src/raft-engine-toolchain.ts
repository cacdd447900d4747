import { cargoBuild } from './cargo-build.ts'
import { ProgramFailedError, runProgram } from './child-program.ts'
import type { Toolchain } from './client-programs.ts'
import { rustToolchain } from './rust-toolchain.ts'

/**
 * Builds the test programs for two versions of the raft-engine crate. This toolchain is separate from that of the Rust
 * client because the crate's LZ4 dependency also needs a C compiler. The programs are built in release mode, because
 * `bench raft-engine` measures them too.
 */
export const raftEngineToolchain: Toolchain = {
  language: 'raft-engine',
  installHint: 'install Rust 1.100 or newer and a C compiler to test interoperability with the raft-engine crate',
  async find() {
    const cargo = await rustToolchain.find()
    if ('missing' in cargo) return cargo
    try {
      const { code, lines } = await runProgram('cc', ['--version'], 60_000)
      return code === 0 ? cargo : { missing: `cc --version failed: ${lines.join(' ')}` }
    } catch (error) {
      if (error instanceof ProgramFailedError) return { missing: 'no cc on the PATH' }
      throw error
    }
  },
  async build(conformanceDir) {
    const names = ['raft-engine-0-2', 'raft-engine-0-4']
    const program = await cargoBuild({ conformanceDir, crate: 'raft-engine-rs', profile: 'release' }, names)
    return { raftEngine02: program('raft-engine-0-2'), raftEngine04: program('raft-engine-0-4') }
  },
}
