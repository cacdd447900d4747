import { describe, expect, it } from 'vitest'
import { defaultPdConfig } from '../src/pd-config.ts'
import { regionScore } from '../src/region-score.ts'

describe.each(['v1', 'v2'] as const)('the region score by formula %s', (regionScoreFormulaVersion) => {
  const options = { ...defaultPdConfig, regionScoreFormulaVersion }
  /** The score of a store of 1 TiB with this share of its disk available. */
  const score = (availableShare: number, regionSizeMiB = 1000) =>
    regionScore(
      { capacityBytes: 2 ** 40, availableBytes: Math.round(2 ** 40 * availableShare), regionSizeMiB },
      options,
    )

  it('increases with disk usage', () => {
    const scores = [1, 0.9, 0.5, 0.3, 0.25, 0.21, 0.2, 0.1, 0].map((share) => score(share))
    expect(scores[0], 'an empty disk scores the size of its regions').toBe(1000)
    expect(scores).toEqual([...scores].sort((left, right) => left - right))
    expect(score(0)).toBeGreaterThan(1e9)
  })

  it('is continuous at the thresholds', () => {
    for (const share of [1 - options.highSpaceRatio, 1 - options.lowSpaceRatio]) {
      const [above, below] = [score(share + 1e-11), score(share - 1e-11)]
      expect(Math.abs(above - below) / above).toBeLessThan(0.01)
    }
  })

  it('is the size of the regions when the disk is unknown', () => {
    expect(regionScore({ capacityBytes: 0, availableBytes: 0, regionSizeMiB: 5 }, options)).toBe(5)
  })
})
