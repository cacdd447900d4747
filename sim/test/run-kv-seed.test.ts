// @module-tag long
// @module-tag low-risk
import { afterAll, describe, expect, it } from 'vitest'
import { SeedRunner } from '../src/seed-runner.ts'

describe('a seed of kv', () => {
  const runner = new SeedRunner()
  afterAll(() => runner.close())

  it('replays call for call, whichever seed ran before', async () => {
    const options = { kv: true, roundCount: 1, fault: 'ENOSPC' }
    const first = await runner.run(2, options)
    expect(first.violations).toEqual([])
    expect('messageCount' in first && first.messageCount).toBeGreaterThan(1000)

    await runner.run(1, options)
    expect(await runner.run(2, options)).toEqual(first)
  })

  it('rejects an unknown fault', async () => {
    await expect(runner.run(1, { kv: true, fault: 'flood' })).rejects.toThrow(/unknown fault "flood"/)
  })
})
