import type { Logger } from '@stratakv/core'
import type { EmbeddedPlacementDriver } from './placement-driver.ts'

/** Warns at PD startup about scheduler problems and about persisted settings that override the config. */
export function logPdConfig(pd: EmbeddedPlacementDriver, logger: Logger): void {
  const { settings, coordinator } = pd
  for (const problem of coordinator.schedulers.problems) logger.warn(problem)
  for (const { key, startup, changed } of settings.overridden)
    logger.warn(`${key} was changed at runtime, which overrides its configured value`, { given: startup, changed })
}
