import type { Clock, WaitForEdge } from '@stratakv/core'
import {
  createDeadlockDetector,
  type DeadlockClient,
  type DeadlockDetector,
  inProcessDeadlockClient,
} from '@stratakv/pessimistic-lock'
import { wholeRegion } from './locked-regions.ts'
import { recordedTelemetry } from './recorded-telemetry.ts'

/** The detector of a store without regions. */
export function openDetector(clock: Clock, client: DeadlockClient = inProcessDeadlockClient([])) {
  const { telemetry, values } = recordedTelemetry()
  return { detector: createDeadlockDetector({ clock, client, telemetry }), values }
}

/** The detector of a store that leads the only region. */
export function openLeader(clock: Clock): DeadlockDetector {
  const { detector } = openDetector(clock)
  detector.observer.onBecomeLeader?.(wholeRegion, 6, true)
  return detector
}

/** One transaction waits for another. The hash of the key is made up. */
export function edgeOf(startTs: bigint, waitsForTs: bigint, key = 0): WaitForEdge {
  return { startTs, waitsForTs, key: Uint8Array.of(key), keyHash: BigInt(key), tag: new Uint8Array(0) }
}
