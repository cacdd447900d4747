import { type ApiVersion, type Clock, type KvEngine, unlimitedAdmission } from '@stratakv/core'
import { withComponent } from '@stratakv/core/internal'
import type { FlowController } from '@stratakv/flow-control'
import type { RaftStore, RaftStoreDeps } from '@stratakv/raftstore'
import type { LockManager, LockManagerDeps } from '@stratakv/tikv-service/lock-manager'
import type { Config } from '../config/keys.ts'
import { lazyImports } from '../parts/lazy-imports.ts'
import { createPart } from '../parts/parts.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'

/** Creates the part `flowControl`. `flowController` is that of the default, if it is in use. */
export async function openAdmission(
  { parts, context, stack }: NodeRuntime,
  { flowControlFactors: signals }: KvEngine,
  apiVersion: ApiVersion,
) {
  let flowController = undefined as FlowController | undefined
  const admission = await createPart(parts, 'flowControl', { ...context, signals, apiVersion }, async () => {
    if (signals === undefined) return unlimitedAdmission()
    const { openFlowControl } = await lazyImports.flowControl()
    const logger = withComponent(context.logger, 'flow-control')
    flowController = stack.use(openFlowControl({ ...context, signals, logger })).controller
    return flowController
  })
  return { admission, flowController }
}

/** Creates the limit on what a store applies. The part `flowControl` does not replace it, because it sees only clients. */
export async function createApplyRate(
  clock: Clock,
  { flowControlFactors }: KvEngine,
): Promise<RaftStoreDeps['applyRate']> {
  if (flowControlFactors === undefined) return undefined
  const { ApplyRatePolicy, WriteRateLimiter } = await lazyImports.applyRate()
  return {
    policy: new ApplyRatePolicy(flowControlFactors.stallThresholds),
    limiter: new WriteRateLimiter({ clock }, { maxWaitMs: 0 }),
  }
}

/** Creates the part `waiterManager`. `lockManager` is that of the default, if it is in use. */
export async function openLockWaits(
  { parts, context, stack }: NodeRuntime,
  raftStore: RaftStore,
  deps: LockManagerDeps,
) {
  const optionsOf = (values: Config) => ({
    waitTimeoutMs: values['pessimistic-txn.wait-for-lock-timeout'],
    wakeUpDelayMs: values['pessimistic-txn.wake-up-delay-duration'],
  })
  let lockManager = undefined as LockManager | undefined
  const waiterManager = await createPart(parts, 'waiterManager', context, async () => {
    const { openLockManager } = await lazyImports.waiterManager()
    lockManager = stack.use(openLockManager(deps, optionsOf(context.config.current)))
    context.config.onChange((values) => lockManager!.update(optionsOf(values)))
    raftStore.observe(lockManager.observer)
    return lockManager.waiterManager
  })
  return { waiterManager, lockManager }
}
