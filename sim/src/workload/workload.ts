import type { TikvClient } from '@stratakv/client'
import { type Clock, randomBelow, type SeededRandom, sleep } from '@stratakv/core'

/**
 * Lock wait timeout of pessimistic transactions. Short, so that clients do not spend a whole nemesis round
 * waiting for an abandoned lock.
 */
export const maxLockWaitMs = 5000

/** One client of a workload. */
export interface WorkloadClient {
  /** Client number within the workload, starting at 1. */
  readonly id: number
  /** Index of this loop among the client's concurrent loops, from 0. */
  readonly loopIndex: number
  readonly client: TikvClient
  readonly clock: Clock
  readonly random: SeededRandom
}

/** The operations that clients run, and a black-box check of the cluster's guarantees. */
export interface Workload {
  readonly name: string
  readonly clientCount: number
  /**
   * Concurrent loops per client, so that a call that waits for one store does not block calls to others. Default: 1.
   */
  readonly concurrency?: number
  /** Finished operations, by outcome. `done` means succeeded, and `unknown` means undetermined. */
  readonly counts: { done: number; failed: number; unknown: number }
  /** Runs once, before any fault. */
  prepare(client: TikvClient): Promise<void>
  /** Runs one operation. Throws only on a violation. */
  step(actor: WorkloadClient): Promise<void>
  /**
   * Consumes part of a finite backlog, such as undelivered CDC events, before `check`. Resolves to false once the
   * backlog is empty. Each call has its own deadline, so a stall fails the simulation run but a long backlog does not.
   */
  catchUp?(client: TikvClient): Promise<boolean>
  /** Runs after all faults have been healed and the cluster is idle. Returns descriptions of the violations. */
  check(client: TikvClient): Promise<string[]>
}

/** Runs operations sequentially until `shouldStop` returns true. */
export async function runClient(workload: Workload, actor: WorkloadClient, shouldStop: () => boolean): Promise<void> {
  while (!shouldStop()) {
    await workload.step(actor)
    await sleep(actor.clock, (5 + randomBelow(actor.random, 100)) * (workload.concurrency ?? 1))
  }
}

const decoder = new TextDecoder()
export const decodeUtf8 = (bytes: Uint8Array): string => decoder.decode(bytes)
