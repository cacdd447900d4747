// @module-tag native
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { configurations, describeNative } from './native-disks.ts'

const loader = new URL('../../../test/run-typescript.mjs', import.meta.url).href
const node = [process.execPath, '--conditions=stratakv-source', '--import', loader]
const childScript = (name: string) => fileURLToPath(new URL(`./child/${name}.ts`, import.meta.url))
const backends = [...new Set(configurations.map(({ options }) => options.backend!))]

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratakv-native-'))
})
afterEach(() => rm(directory, { recursive: true, force: true }))

/** Runs a command and returns its output. @throws with the output if the command does not exit with code 0 */
async function run(command: readonly string[]): Promise<string> {
  return (await promisify(execFile)(command[0]!, command.slice(1))).stdout
}

describeNative('a process', () => {
  for (const backend of backends) {
    it(`exits even if a ${backend} file system is left open`, async () => {
      const output = await run([...node, childScript('synced-writer'), backend, join(directory, 'a'), '3'])
      expect(output).toMatch(/acknowledged 2\n$/)
    })

    it(`survives worker termination and process exit with ${backend} writes in flight`, async () => {
      expect(await run([...node, childScript('writing-worker'), backend, directory, 'worker'])).toBe(
        'two workers ended\n',
      )
      expect(await run([...node, childScript('writing-worker'), backend, directory, 'process'])).toBe('')
    })
  }
})

const strace = spawnSync('strace', ['-f', '-o', '/dev/null', 'true'])
const skipReason =
  strace.error !== undefined
    ? 'strace is not installed'
    : strace.status !== 0
      ? 'strace is not permitted here'
      : undefined
const skipped = skipReason === undefined ? '' : ` (skipped: ${skipReason})`

describeNative('checked with strace', () => {
  /** The process's system calls for its file, and the lines that it printed, in the order in which they ended. */
  async function trace(backend: string): Promise<string[]> {
    const output = join(directory, 'trace')
    const calls = 'trace=pwritev,pwrite64,fdatasync,fsync,io_uring_enter,write'
    const tracer = ['strace', '-f', '-qq', '-o', output, '-e', calls, '-s', '40']
    await run([...tracer, ...node, childScript('synced-writer'), backend, join(directory, 'a'), '6'])
    const lines = (await readFile(output, 'utf8')).split('\n').map((line) => line.replace(/^\d+\s+/, ''))
    const ends = lines.flatMap((line) => {
      const output = /"(acknowledged \d+|backend [\w-]+)/.exec(line)
      if (output !== null) return [output[1]!]
      // strace splits a call in two lines if another call comes between. The call ends with the second line, `<... resumed>`.
      const done = /^(?:<\.\.\. )?(pwritev|pwrite64|fdatasync|fsync|io_uring_enter)\b.*= (\d+)/.exec(line)
      return done === null ? [] : [`${done[1]} ${done[2]}`]
    })
    return ends.slice(ends.findIndex((line) => line.startsWith('backend')))
  }

  for (const backend of ['native', 'native-direct'].filter((each) => backends.includes(each as never))) {
    it.skipIf(skipReason)(`${backend} has written, then synced, before a write resolves${skipped}`, async () => {
      const [output, ...ends] = await trace(backend)
      expect(output).toBe(`backend ${backend}`)
      for (let record = 0; record < 6; record++) {
        const sync = record % 2 === 0 ? 'fdatasync 0' : 'fsync 0'
        const upto = ends.indexOf(`acknowledged ${record}`)
        const steps = ends.splice(0, upto + 1)
        expect(steps.at(-2)).toBe(sync)
        expect(steps.slice(0, -2).length).toBeGreaterThan(0)
        for (const step of steps.slice(0, -2)) expect(step).toMatch(/^pwritev? ?|^pwrite64 /)
      }
    })
  }

  it.skipIf(skipReason)(`native-uring submits write and sync together${skipped}`, async () => {
    const [output, ...ends] = await trace('native-uring')
    // Without io_uring the threads do the work, which is tested above.
    if (output !== 'backend native-uring') return
    for (let record = 0; record < 6; record++) {
      const upto = ends.indexOf(`acknowledged ${record}`)
      const steps = ends.splice(0, upto + 1).slice(0, -1)
      expect(steps).toContain('io_uring_enter 2')
      for (const step of steps) expect(step).toMatch(/^io_uring_enter /)
    }
  })
})
