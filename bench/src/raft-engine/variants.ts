import { fileURLToPath } from 'node:url'
import { ChildProgram, raftEngineToolchain } from '@stratakv/conformance'
import { systemClock } from '@stratakv/core'
import { type Load, type LoadResult, loadArguments } from './load.ts'
import type { EngineOptions, VariantName } from './open-engine.ts'
import type { SyncMonitor } from './slow-disk.ts'
import type { RecoverResult, Trial } from './trial.ts'

const trialPath = fileURLToPath(new URL('./trial-process.js', import.meta.url))
const conformanceDir = fileURLToPath(new URL('../../../conformance', import.meta.url))

/** Timeout after which a hung trial is killed. A normal trial takes seconds. */
const maxTrialMs = 15 * 60_000
/** Time allowed for a process to exit after it has printed its result. */
const exitTimeoutMs = 3_000

/**
 * An engine under test. Each trial runs in its own process, so that the kernel's accounting covers only that engine.
 */
export interface Variant {
  readonly name: string
  load(directory: string, load: Load, syncMonitor?: SyncMonitor): Promise<LoadResult>
  recover(options: EngineOptions): Promise<RecoverResult>
}

/** An engine in a Node process. */
export function createNodeVariant(name: VariantName, nodeArguments: readonly string[] = []): Variant {
  return {
    name,
    load: (directory, load, syncMonitor) =>
      runTrial<LoadResult>(
        {
          type: 'load',
          variant: name,
          options: { directory, targetFileSize: load.targetFileSize, purgeThreshold: load.purgeThreshold },
          load,
        },
        { nodeArguments, ...(syncMonitor === undefined ? {} : { env: syncMonitor.env }) },
      ),
    recover: (options) => runTrial<RecoverResult>({ type: 'recover', variant: name, options }),
  }
}

/**
 * Returns the variant for the Rust raft-engine crate, which runs the binary that the conformance suites build. If the
 * toolchain is not installed, returns the reason in `missing`.
 */
export async function createCrateVariant(): Promise<Variant | { readonly missing: string }> {
  const found = await raftEngineToolchain.find()
  if ('missing' in found) return { missing: `${found.missing}; ${raftEngineToolchain.installHint}` }
  const { raftEngine04 } = await raftEngineToolchain.build(conformanceDir)
  if (raftEngine04 === undefined) throw new Error('the toolchain did not build the raft-engine 0.4 binary')
  const bench = <T>(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<T> =>
    runForJson<T>('raft-engine-rs', raftEngine04.command, ['bench', ...args], env)
  return {
    name: 'raft-engine-rs',
    load: (directory, load, syncMonitor) =>
      bench<LoadResult>(['load', directory, ...loadArguments(load)], syncMonitor?.env),
    recover: ({ directory, targetFileSize, purgeThreshold }) =>
      bench<RecoverResult>([
        'recover',
        directory,
        `target-file-size=${targetFileSize}`,
        `purge-threshold=${purgeThreshold}`,
      ]),
  }
}

/** Runs one trial in a Node process. */
export async function runTrial<T>(
  trial: Trial,
  { nodeArguments = [], env = {} }: { nodeArguments?: readonly string[]; env?: Readonly<Record<string, string>> } = {},
): Promise<T> {
  return runForJson<T>(
    `${trial.variant} ${trial.type}`,
    process.execPath,
    [...nodeArguments, trialPath, JSON.stringify(trial)],
    env,
  )
}

/** Runs a command and parses the JSON line that it prints. */
async function runForJson<T>(
  name: string,
  command: string,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<T> {
  const clock = systemClock()
  const lines: string[] = []
  let resultLine: string | undefined
  let killTimer = clock.after(maxTrialMs, () => child.signal('SIGKILL'))
  const child = new ChildProgram(command, args, {
    env,
    onLine: (line) => {
      lines.push(line)
      if (!line.startsWith('{')) return
      resultLine = line
      killTimer.cancel()
      killTimer = clock.after(exitTimeoutMs, () => child.signal('SIGKILL'))
    },
  })
  const { code, signal } = await child.exited
  killTimer.cancel()
  if (resultLine === undefined)
    throw new Error(`${name} exited with ${signal ?? code}:\n${lines.slice(-20).join('\n')}`)
  return JSON.parse(resultLine) as T
}
