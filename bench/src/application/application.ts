import assert from 'node:assert/strict'
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { open } from '@stratakv/kv'
import type { Bench, BenchContext } from '../bench.ts'
import { nextMessage } from '../child-message.ts'
import { installDeno } from '../embedded/peers.ts'
import { runCommand } from '../kv/process.ts'
import { median, rotateForRound } from '../rounds.ts'
import type { Load, LoadResult } from './opener-process.ts'
import type { QueueResult } from './queue-process.ts'

export const applicationBench: Bench = {
  name: 'application',
  summary:
    'a directory that several processes share: takeover, writes, a hot counter, watches, a burst of writes, and the queue against Deno KV',
  hasSelectableCases: true,
  run,
}

const scriptOf = (name: string) => fileURLToPath(new URL(`./${name}.js`, import.meta.url))

async function run({ report, quick, isSelected }: BenchContext): Promise<void> {
  const [roundCount, durationMs, jobCount] = quick ? [1, 100, 200] : [5, 2000, 20_000]
  report.begin({ roundCount, durationMs, jobCount, durability: 'every commit is synced' })
  const root = mkdtempSync(join(tmpdir(), 'stratakv-bench-application-'))
  const children: ChildProcess[] = []
  const start = async (name: string) => {
    const child = fork(scriptOf('opener-process'), [join(root, name)])
    children.push(child)
    await nextMessage(child)
    return child
  }
  const apply = (child: ChildProcess, load: Load) => {
    child.send(load)
    return nextMessage<LoadResult>(child)
  }
  const measure = (name: string, value: number, unit: string, impl = 'stratakv') =>
    report.measure({ case: name, impl, value, unit, better: unit.endsWith('/s') ? 'higher' : 'lower' })
  try {
    if (isSelected('allocated')) {
      await using db = await open(join(root, 'small'))
      await db.set(['a'], 1)
      await new Promise((resolve) => setTimeout(resolve, 1000))
      const names = readdirSync(join(root, 'small'), { recursive: true, encoding: 'utf8' })
      const blockCount = names.reduce((sum, name) => sum + statSync(join(root, 'small', name)).blocks, 0)
      measure('allocated', (512 * blockCount) / 1e6, 'MB')
    }
    if (isSelected('set')) {
      const sides = [
        { child: await start('set'), rates: [] as number[] },
        { child: await start('set'), rates: [] as number[] },
      ]
      for (let round = 0; round <= roundCount; round++) {
        for (const { child, rates } of rotateForRound(sides, round))
          rates.push((await apply(child, { operation: 'set', callerCount: 32, durationMs })).rate)
      }
      const [owner, other] = sides.map(({ rates }) => median(rates.slice(1))) as [number, number]
      measure('set/32', other, 'ops/s', 'other-process')
      measure('set/32', owner, 'ops/s', 'owner')
      report.ratio({ case: 'set/32', ratio: other / owner, against: 'owner', better: 'higher' })
    }
    if (isSelected('increment')) {
      const processes = [await start('counter'), await start('counter'), await start('counter')]
      for (const count of [1, 3]) {
        const load = { operation: 'increment', callerCount: 30 / count, durationMs: roundCount * durationMs } as const
        const results = await Promise.all(processes.slice(0, count).map((child) => apply(child, load)))
        measure(
          `increment/30/${count}-processes`,
          results.reduce((sum, { rate }) => sum + rate, 0),
          'ops/s',
        )
        measure(`increment/30/${count}-processes/max`, Math.max(...results.map(({ maxMs }) => maxMs)), 'ms')
      }
    }
    if (isSelected('watches')) {
      const sides = [
        { count: 1, child: await start('one-watch'), costs: [] as number[] },
        { count: quick ? 100 : 10_000, child: await start('watches'), costs: [] as number[] },
      ]
      for (let round = 0; round <= 2 * roundCount; round++) {
        for (const { count, child, costs } of rotateForRound(sides, round))
          costs.push((await apply(child, { operation: 'watched-set', count, durationMs })).cpuUs)
      }
      const [one, many] = sides.map(({ costs }) => median(costs.slice(roundCount))) as [number, number]
      measure('watches/cpu-per-write', one, 'us', 'one-watch')
      measure('watches/cpu-per-write', many, 'us', `${sides[1]!.count}-watches`)
      report.ratio({ case: 'watches/cpu-per-write', ratio: many / one, against: 'one-watch', better: 'lower' })
      for (const { child } of sides) child.kill('SIGKILL')
    }
    if (isSelected('burst')) {
      const child = await start('burst')
      const { rate, maxMs, peakRssBytes } = await apply(child, { operation: 'burst', count: 5 * jobCount })
      measure('burst', rate, 'ops/s')
      measure('burst/longest-block', maxMs, 'ms')
      measure('burst/peak-memory', peakRssBytes / 1e6, 'MB')
      report.note(`burst: ${5 * jobCount} sets are called without waiting. Blocks count from the end of those calls.`)
      child.kill('SIGKILL')
    }
    if (isSelected('get')) {
      const child = await start('get')
      await apply(child, { operation: 'set', callerCount: 1, durationMs: 1 })
      const rates: number[] = []
      for (let round = 0; round <= roundCount; round++)
        rates.push((await apply(child, { operation: 'get', callerCount: 1, durationMs })).rate)
      measure('get/cached', median(rates.slice(1)), 'ops/s')
    }
    if (isSelected('takeover')) {
      const gaps: number[] = []
      for (let round = 0, owner = await start('takeover'); round < roundCount; round++) {
        const next = await start('takeover')
        const result = apply(next, { operation: 'set', callerCount: 4, durationMs: durationMs + 1000 })
        await new Promise((resolve) => setTimeout(resolve, durationMs))
        owner.kill('SIGKILL')
        gaps.push((await result).maxMs)
        owner = next
      }
      measure('takeover', median(gaps), 'ms')
      measure('takeover/max', Math.max(...gaps), 'ms')
      report.note('takeover: the slowest write of another process while the owner is killed.')
    }
    if (isSelected('queue')) {
      const runtimes = {
        stratakv: [process.execPath],
        'deno-kv': [await installDeno(), 'run', '-A', '--no-config', '--unstable-kv'],
      }
      const rates: number[] = []
      for (const [impl, [command, ...flags]] of Object.entries(runtimes)) {
        const args = [...flags, scriptOf('queue-process'), impl, join(root, impl), `${jobCount}`]
        const { rate, firstRate, lastRate, handledCount }: QueueResult = JSON.parse(
          await runCommand(command!, args, '.'),
        )
        assert.equal(handledCount, jobCount)
        rates.push(rate)
        measure('queue', rate, 'jobs/s', impl)
        measure('queue/second-tenth', firstRate, 'jobs/s', impl)
        measure('queue/last-tenth', lastRate, 'jobs/s', impl)
      }
      report.ratio({ case: 'queue', ratio: rates[0]! / rates[1]!, against: 'deno-kv', better: 'higher' })
      report.note('queue: one process keeps 32 jobs in flight. Each is enqueued on its own, and then handled.')
    }
  } finally {
    const running = children.filter((child) => child.exitCode === null && child.signalCode === null)
    await Promise.all(running.map((child) => child.kill('SIGKILL') && once(child, 'exit')))
    rmSync(root, { recursive: true, force: true })
  }
}
