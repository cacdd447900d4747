// @module-tag long
// @module-tag low-risk
import { describe, expect, it, onTestFinished } from 'vitest'
import { detectPlantedBugs } from '../src/bugs/detect-bugs.ts'
import type { PlantedBug } from '../src/bugs/planted-bugs.ts'
import { SeedRunner, type SeedRunnerOptions } from '../src/seed-runner.ts'

function openRunner(options?: SeedRunnerOptions): SeedRunner {
  const runner = new SeedRunner(options)
  onTestFinished(() => runner.close())
  return runner
}

/** Runs `code` when a store starts. */
function atStartup(code: string): PlantedBug {
  const find = 'worker.start()'
  const seedOptions = { only: true, roundCount: 1 }
  return {
    name: 'test',
    summary: '',
    file: 'server/src/modules/gc.ts',
    find,
    replacement: `${code}; ${find}`,
    seedOptions,
  }
}

describe('a seed', () => {
  it('replays message for message, whichever seed ran before', async () => {
    const runner = openRunner()
    const first = await runner.run(7, { roundCount: 1 })
    await runner.run(8, { roundCount: 1 })
    expect(first.violations).toEqual([])
    expect(await runner.run(7, { roundCount: 1 })).toEqual(first)
    expect('messageCount' in first && first.messageCount).toBeGreaterThan(1000)
  })

  it.each([
    ['a loop of microtasks', 'void (async () => { for (;;) await undefined })()', /^livelock/],
    ['a loop of timers without delay', 'const spin = () => store.clock.after(0, spin); spin()', /^livelock/],
    ['an unhandled rejection', 'void Promise.reject(new Error("planted"))', /unhandled rejection.*planted/],
  ])('fails on %s', async (_, code, violation) => {
    const runner = openRunner({ bug: atStartup(code), livelockCpuSeconds: 2 })
    expect((await runner.run(1, { only: true })).violations).toEqual([expect.stringMatching(violation)])
  })
})

describe('detection of planted bugs', () => {
  it('reports bugs that survive or whose file has moved', async () => {
    const bugs = [
      { ...atStartup('throw new Error("planted")'), name: 'caught' },
      { ...atStartup(''), name: 'harmless' },
      { ...atStartup(''), name: 'moved', file: 'server/src/moved.ts' },
    ]
    expect(await detectPlantedBugs(bugs, { firstSeed: 1, maxSeedCount: 1 }, () => {})).toEqual(['harmless', 'moved'])
  })
})
