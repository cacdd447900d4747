import type { SeededRandom } from '@stratakv/core'
import { randomFraction } from '@stratakv/core'
import { pick } from '../pick.ts'
import type { Feature } from './feature.ts'

export interface FeatureSelection {
  /** Features that the seed must have. */
  readonly features?: readonly string[] | undefined
  /** Features that the seed must not have. */
  readonly without?: readonly string[] | undefined
  /** If true, selects only `features` and their dependencies, with no random additions. */
  readonly only?: boolean | undefined
}

/**
 * Selects the features of one seed, in the order of `all`.
 *
 * @throws Error for unknown names and for mutually exclusive forced features
 */
export function selectFeatures(all: readonly Feature[], random: SeededRandom, selection: FeatureSelection): Feature[] {
  const getFeature = (name: string): Feature => {
    const feature = all.find((each) => each.name === name)
    if (feature === undefined)
      throw new Error(`unknown feature ${name}; use one of ${all.map((each) => each.name).join(', ')}`)
    return feature
  }
  const excluded = (selection.without ?? []).map(getFeature)
  const chosen: Feature[] = []
  const withRequired = (feature: Feature): Feature[] => [
    feature,
    ...(feature.requires ?? []).map(getFeature).flatMap(withRequired),
  ]
  const isCompatible = (feature: Feature) => {
    const combined = [...chosen, ...withRequired(feature)]
    return !combined.some(
      (one) => excluded.includes(one) || one.excludes?.some((name) => combined.includes(getFeature(name))),
    )
  }
  for (const feature of (selection.features ?? []).map(getFeature)) {
    if (!isCompatible(feature))
      throw new Error(`feature ${feature.name} conflicts with another --feature or --without; remove one`)
    chosen.push(...withRequired(feature))
  }
  if (selection.only !== true) {
    // Each feature has its own RNG, so adding a feature does not change the random numbers of the others. If two
    // features conflict, the feature with the lower `draw` is selected.
    const draws = all.map((feature) => ({
      feature,
      draw: randomFraction(random.fork(feature.name)) / feature.probability,
    }))
    for (const { feature, draw } of draws.sort((left, right) => left.draw - right.draw)) {
      if (draw < 1 && isCompatible(feature)) chosen.push(...withRequired(feature))
    }
    for (const kind of ['workload', 'faults']) {
      if (chosen.some((feature) => feature.kind === kind)) continue
      const candidates = all.filter((feature) => feature.kind === kind && isCompatible(feature))
      if (candidates.length > 0) chosen.push(...withRequired(pick(random, candidates)))
    }
  }
  return all.filter((feature) => chosen.includes(feature))
}
