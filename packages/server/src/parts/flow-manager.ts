import type { Clock, FlowControlFactors, Logger, Random, Telemetry, WriteStallThresholds } from '@stratakv/core'
import {
  AdaptivePolicy,
  adaptiveThresholds,
  FlowController,
  type FlowPolicy,
  type FlowThresholds,
  tikvPolicy,
} from '@stratakv/flow-control'
import { ThrottleLogger, thresholdsBelowWriteStall } from '@stratakv/flow-control/internal'
import type { Config } from '../config/keys.ts'
import type { LiveConfig } from '../config/live-config.ts'

export interface FlowManagerDeps {
  readonly signals: FlowControlFactors
  readonly clock: Clock
  readonly random: Random
  readonly telemetry: Telemetry
  readonly logger: Logger
  readonly config: LiveConfig
}

/** Owns a store's flow controller. */
export interface FlowManager {
  readonly controller: FlowController
  close(): void
}

/** Sets up `@stratakv/flow-control` from `storage.flow-control.*` and applies online changes of these keys. */
export function openFlowControl(deps: FlowManagerDeps): FlowManager {
  const { signals, clock, logger, config } = deps
  const throttleLogger = new ThrottleLogger(clock, logger)
  let active = createPolicy(config.current, signals.stallThresholds, logger)
  const controller = new FlowController(
    { ...deps, onAction: (action) => throttleLogger.record(action) },
    active?.policy,
  )
  config.onChange((values) => {
    const isSamePolicy = active?.name === policyName(values)
    if (isSamePolicy) active?.update(values)
    else {
      active = createPolicy(values, signals.stallThresholds, logger)
      controller.policy = active?.policy
    }
  })
  return {
    controller,
    close() {
      controller.close()
      throttleLogger.close()
    },
  }
}

interface ActivePolicy {
  readonly name: string
  readonly policy: FlowPolicy
  /** Applies changed thresholds, keeping the policy's state. */
  update(values: Config): void
}

function policyName(values: Config): string | undefined {
  return values['storage.flow-control.enable'] ? values['storage.flow-control.policy'] : undefined
}

function createPolicy(values: Config, stallThresholds: WriteStallThresholds, logger: Logger): ActivePolicy | undefined {
  const name = policyName(values)
  if (name === undefined) return undefined

  if (name === 'adaptive') {
    const thresholdsFor = (values: Config) =>
      adaptiveThresholds(
        values['storage.flow-control.l0-files-threshold'],
        stallThresholds,
        values['storage.flow-control.memtables-threshold'],
        values['storage.flow-control.soft-pending-compaction-bytes-limit'],
      )
    const policy = new AdaptivePolicy(thresholdsFor(values), { isReplicated: true })
    logger.debug('flow control enabled', { policy: name, ...policy.thresholds })
    return {
      name,
      policy,
      update(changed) {
        policy.thresholds = thresholdsFor(changed)
      },
    }
  }

  const thresholdsFor = (values: Config): FlowThresholds => {
    const { thresholds, notes } = thresholdsBelowWriteStall(tikvThresholds(values), stallThresholds)
    for (const note of notes) logger.info(note)
    return thresholds
  }
  const policy = tikvPolicy(thresholdsFor(values))
  return {
    name,
    policy,
    update(changed) {
      policy.thresholds = thresholdsFor(changed)
    },
  }
}

function tikvThresholds(values: Config): FlowThresholds {
  return {
    memtablesThreshold: values['storage.flow-control.memtables-threshold'],
    l0FilesThreshold: values['storage.flow-control.l0-files-threshold'],
    softPendingCompactionBytesLimit: values['storage.flow-control.soft-pending-compaction-bytes-limit'],
    hardPendingCompactionBytesLimit: values['storage.flow-control.hard-pending-compaction-bytes-limit'],
  }
}
