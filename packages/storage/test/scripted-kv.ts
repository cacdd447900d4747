import {
  type AdmissionRejection,
  type AdmissionRequest,
  type Instant,
  isPromise,
  type Kv,
  type KvContext,
  type KvSnapshot,
  type MaybePromise,
  type MemoryLocks,
  type Modify,
  noMemoryLocks,
  type WriteAdmission,
  type WritePurpose,
  type WriteStage,
} from '@stratakv/core'
import { wholeRegion } from './memory-kv.ts'

/** A promise that the test settles. */
export interface Deferred<T> {
  readonly promise: Promise<T>
  resolve(value: T): void
  reject(error: unknown): void
}

export function deferred<T>(): Deferred<T> {
  let resolve!: (value: T) => void
  let reject!: (error: unknown) => void
  const promise = new Promise<T>((onResolve, onReject) => {
    resolve = onResolve
    reject = onReject
  })
  return { promise, resolve, reject }
}

export const context: KvContext = { regionId: wholeRegion.id }

/** A snapshot without data that counts those that are open. */
export function emptySnapshot(onRelease: () => void): KvSnapshot {
  return {
    region: wholeRegion,
    term: 1,
    locks: noMemoryLocks(),
    get: () => undefined,
    getMany: (_cf, keys) => keys.map(() => undefined),
    iterate: () => {
      throw new Error('this snapshot has no cursors')
    },
    release: onRelease,
  }
}

/** A Kv whose two methods are scripted by the test. By default both succeed immediately. */
export interface ScriptedKv extends Kv {
  onSnapshot: (open: () => KvSnapshot) => MaybePromise<KvSnapshot>
  onWrite: (changes: readonly Modify[], onStage?: (stage: WriteStage) => void) => Promise<void>
  /** The region's in-memory locks. By default there are none. */
  locks: MemoryLocks
  openSnapshotCount: number
  readonly written: (readonly Modify[])[]
  /** The context of each write, in the same order. */
  readonly contexts: KvContext[]
}

export function scriptedKv(): ScriptedKv {
  const kv: ScriptedKv = {
    openSnapshotCount: 0,
    written: [],
    contexts: [],
    locks: noMemoryLocks(),
    onSnapshot: (open) => open(),
    onWrite: () => Promise.resolve(),
    snapshot: () =>
      kv.onSnapshot(() => {
        kv.openSnapshotCount++
        const snapshot = emptySnapshot(() => {
          kv.openSnapshotCount--
        })
        return { ...snapshot, locks: kv.locks }
      }),
    write(context, changes, onStage) {
      kv.contexts.push(context)
      kv.written.push(changes)
      return kv.onWrite(changes, onStage)
    },
  }
  return kv
}

type ChargeVerdict = 'charged' | 'deadline' | AdmissionRejection

/** A scripted admission controller that tracks the charged bytes. */
export interface ScriptedAdmission extends WriteAdmission {
  onAdmit: (request: AdmissionRequest) => 'admitted' | AdmissionRejection
  onCharge: (writeBytes: number, deadline: Instant, purpose: WritePurpose) => MaybePromise<ChargeVerdict>
  /** Bytes that were charged and not refunded. */
  balanceBytes: number
}

export function scriptedAdmission(): ScriptedAdmission {
  const admission: ScriptedAdmission = {
    balanceBytes: 0,
    onAdmit: () => 'admitted',
    onCharge: () => 'charged',
    admit: (request) => admission.onAdmit(request),
    charge(writeBytes, deadline, purpose) {
      const note = (verdict: ChargeVerdict) => {
        if (verdict === 'charged') admission.balanceBytes += writeBytes
        return verdict
      }
      const verdict = admission.onCharge(writeBytes, deadline, purpose)
      return isPromise(verdict) ? verdict.then(note) : note(verdict)
    },
    refund(writeBytes) {
      admission.balanceBytes -= writeBytes
    },
  }
  return admission
}
