import { cargoBuild } from './cargo-build.ts'
import { ProgramFailedError, runProgram } from './child-program.ts'
import type { Toolchain } from './client-programs.ts'

/** The Rust toolchain, which builds the test programs for client-rust. */
export const rustToolchain: Toolchain = {
  language: 'rust',
  installHint: 'install Rust 1.100 or newer to run client-rust and OpenDAL',
  async find() {
    try {
      const { code, lines } = await runProgram('cargo', ['--version'], 60_000)
      return code === 0 && lines[0] ? { version: lines[0] } : { missing: `cargo --version failed: ${lines.join(' ')}` }
    } catch (error) {
      if (error instanceof ProgramFailedError) return { missing: 'no cargo on the PATH' }
      throw error
    }
  },
  async build(conformanceDir) {
    const program = await cargoBuild({ conformanceDir, crate: 'rust-suite', profile: 'debug' }, ['strata-rust-suite'])
    return { rust: program('strata-rust-suite') }
  },
}
