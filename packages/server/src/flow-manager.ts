import type { Clock, FlowSignals, Random, Telemetry, WriteStallThresholds } from '@stratakv/core'
import {
  AdaptivePolicy,
  adaptiveThresholds,
  FlowController,
  type FlowPolicy,
  type FlowThresholds,
  thresholdsBelowWriteStall,
  tikvPolicy,
} from '@stratakv/flow-control'
import type { Config } from './config/keys.ts'
import type { LiveConfig } from './config/live-config.ts'
import { FlowLog } from './flow-log.ts'
import type { Logger } from './log/logger.ts'

export interface FlowManagerDeps {
  readonly signals: FlowSignals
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
  const flowLog = new FlowLog(clock, logger)
  let chosen = choosePolicy(config.current, signals.stallThresholds, logger)
  const controller = new FlowController({ ...deps, onStep: (step) => flowLog.record(step) }, chosen?.policy)
  config.onChange((values) => {
    const isSame = chosen?.name === nameOf(values)
    if (isSame) chosen?.update(values)
    else {
      chosen = choosePolicy(values, signals.stallThresholds, logger)
      controller.policy = chosen?.policy
    }
  })
  return {
    controller,
    close() {
      controller.close()
      flowLog.close()
    },
  }
}

interface ChosenPolicy {
  readonly name: string
  readonly policy: FlowPolicy
  /** Applies changed thresholds, keeping the policy's state. */
  update(values: Config): void
}

function nameOf(values: Config): string | undefined {
  return values['storage.flow-control.enable'] ? values['storage.flow-control.policy'] : undefined
}

function choosePolicy(values: Config, stallThresholds: WriteStallThresholds, logger: Logger): ChosenPolicy | undefined {
  const name = nameOf(values)
  if (name === undefined) return undefined
  if (name === 'adaptive') {
    const of = (from: Config) => adaptiveThresholds(from['storage.flow-control.l0-files-threshold'], stallThresholds)
    const policy = new AdaptivePolicy(of(values))
    logger.debug('flow control', { policy: name, ...policy.thresholds })
    return {
      name,
      policy,
      update(changed) {
        policy.thresholds = of(changed)
      },
    }
  }
  const of = (from: Config): FlowThresholds => {
    const { thresholds, notes } = thresholdsBelowWriteStall(tikvThresholds(from), stallThresholds)
    for (const note of notes) logger.info(note)
    return thresholds
  }
  const policy = tikvPolicy(of(values))
  return {
    name,
    policy,
    update(changed) {
      policy.thresholds = of(changed)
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
