import { join } from 'node:path'
import { ProgramFailedError, runProgram } from './child-program.ts'
import type { ClientProgram, Toolchain } from './client-programs.ts'

/** Build timeout. With a cold cache, the first build downloads and compiles about four hundred packages. */
const maxBuildMs = 30 * 60_000

/** Returns the version of the installed Go toolchain, or the reason why it is unavailable. */
export async function findGo(): Promise<{ readonly version: string } | { readonly missing: string }> {
  try {
    const { code, lines } = await runProgram('go', ['env', 'GOVERSION'], 60_000)
    return code === 0 && lines[0] ? { version: lines[0] } : { missing: `go env failed: ${lines.join(' ')}` }
  } catch (error) {
    if (error instanceof ProgramFailedError) return { missing: 'no go on the PATH' }
    throw error
  }
}

/**
 * Builds one main package of the module in `moduleDir`, with the dependencies pinned in its go.sum. Returns the path of
 * the executable.
 */
export async function buildGo(moduleDir: string, packagePath: string, outputPath: string): Promise<string> {
  const { code, lines } = await runProgram('go', ['build', '-o', outputPath, packagePath], maxBuildMs, {
    cwd: moduleDir,
  })
  if (code !== 0) throw new ProgramFailedError(`go build ${packagePath}`, lines.slice(-20).join('\n'))
  return outputPath
}

/** The Go toolchain. Because of Go's build cache, only the first build takes more than a few seconds. */
export const goToolchain: Toolchain = {
  language: 'go',
  installHint:
    'install Go 1.27 to run client-go and go-ycsb, and to verify the data that the Rust and Java clients write in the SIGKILL tests',
  find: findGo,
  async build(conformanceDir) {
    const build = async (module: string, packagePath: string, name: string): Promise<ClientProgram> => {
      const outputPath = join(conformanceDir, '.bin', name)
      return { command: await buildGo(join(conformanceDir, module), packagePath, outputPath), args: [] }
    }
    return {
      clients2022: await build('go-2022', '.', 'clients-2022'),
      clientsHead: await build('go-head', '.', 'clients-head'),
      goYcsb: await build('go-2022', './ycsb', 'go-ycsb'),
    }
  },
}

/** Builds only the programs on the latest client-go. */
export const goHeadToolchain: Toolchain = {
  ...goToolchain,
  async build(conformanceDir) {
    const command = await buildGo(join(conformanceDir, 'go-head'), '.', join(conformanceDir, '.bin', 'clients-head'))
    return { clientsHead: { command, args: [] } }
  },
}

/** Builds etcd's programs, which only the etcd suites need. */
export const etcdToolchain: Toolchain = {
  language: 'etcd',
  installHint: 'install Go 1.27 to run etcd, etcdctl and the Go client of etcd',
  find: findGo,
  async build(conformanceDir) {
    const build = async (packagePath: string, name: string): Promise<ClientProgram> => ({
      command: await buildGo(join(conformanceDir, 'etcd'), packagePath, join(conformanceDir, '.bin', name)),
      args: [],
    })
    return {
      etcd: await build('go.etcd.io/etcd/server/v3', 'etcd'),
      etcdctl: await build('go.etcd.io/etcd/etcdctl/v3', 'etcdctl'),
      etcdConcurrency: await build('.', 'etcd-concurrency'),
    }
  },
}
