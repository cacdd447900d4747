import { is, type Shape } from '@stratakv/core'
import { isExactly, isFileSystem, isStrings } from './argument-checks.ts'
import type { PlacementDriverDeps, PlacementDriverOptions } from './placement-driver.ts'
import { hasPlacementOptionNames } from './schedule/placement-config.ts'

export const driverDeps: Shape<PlacementDriverDeps> = {
  fs: isFileSystem,
  clock: is.clock,
  random: is.random,
  telemetry: is.telemetry,
}

export const driverOptions: Shape<PlacementDriverOptions> = {
  directory: is.nonEmptyString,
  clientUrls: isStrings,
  name: is.optional(is.nonEmptyString),
  rewriteAfterBytes: is.optional(is.number(0)),
  placement: is.optional(hasPlacementOptionNames),
  keyVisualizer: is.optional(isExactly({ columnMs: is.integer(1) })),
}
