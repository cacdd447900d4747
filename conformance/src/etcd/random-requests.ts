import { type Random, randomBelow } from '@stratakv/core'
import {
  type Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  type RequestOp,
  type TxnRequest,
  WatchCreateRequest,
} from '@stratakv/proto/etcdserverpb'

const bytes = (text: string) => Uint8Array.from(text, (character) => character.charCodeAt(0))
/** At most 12 keys: up to that size, Go's sort keeps entries with equal sort fields in key order, as PD always does. */
const keys = ['\0', 'a', 'a/1', 'a/2', 'a0', 'b', 'b\0', 'c', 'd', 'e', '\xff', '\xff\xff'].map(bytes)
const values = ['', '1', '2', '10', '\xfe'].map(bytes)
const leaseIds = [1n, 2n, 3n, 2n ** 63n - 1n]

/** Generates etcd requests on a few keys and leases, so that they often interact. Some are invalid. */
export class RandomRequests {
  /** The current revision. Requests refer to revisions near it. */
  revision = 1
  compactRevision = 0
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  below(bound: number): number {
    return randomBelow(this.#random, bound)
  }

  oneIn(count: number): boolean {
    return this.below(count) === 0
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!
  }

  leaseId(): bigint {
    return this.pick(leaseIds)
  }

  /** From 1 to just beyond the current revision, and often next to the compacted one. */
  someRevision(): number {
    const distance = this.below(this.pick([3, 20, 200]))
    return Math.max(1, this.oneIn(5) ? this.compactRevision + this.below(3) - 1 : this.revision + 1 - distance)
  }

  range(): RangeRequest {
    const bound = (oneIn: number) => (this.oneIn(oneIn) ? this.someRevision() : 0)
    const sortTarget = this.below(5) as RangeRequest['sortTarget']
    const sortOrder = this.below(3) as RangeRequest['sortOrder']
    return RangeRequest.create({
      ...this.#keyRange(4),
      sortTarget,
      sortOrder,
      // Given a sort target without a sort order, etcd applies the limit before it sorts. PD sorts first.
      limit: sortTarget !== 0 && sortOrder === 0 ? 0 : this.below(4),
      revision: bound(4),
      minModRevision: bound(8),
      maxModRevision: bound(8),
      minCreateRevision: bound(8),
      maxCreateRevision: bound(5),
      serializable: this.oneIn(4),
      keysOnly: this.oneIn(5),
      countOnly: this.oneIn(8),
    })
  }

  put(): PutRequest {
    const [ignoreValue, ignoreLease] = [this.oneIn(12), this.oneIn(12)]
    return PutRequest.create({
      key: this.#key(),
      prevKv: this.oneIn(2),
      ignoreValue,
      ignoreLease,
      value: ignoreValue && !this.oneIn(5) ? values[0]! : this.pick(values),
      lease: this.oneIn(3) ? this.leaseId() : 0n,
    })
  }

  deleteRange(): DeleteRangeRequest {
    return DeleteRangeRequest.create({ ...this.#keyRange(1), prevKv: this.oneIn(2) })
  }

  txn(depth = 0): TxnRequest {
    const list = <T>(maxCount: number, item: () => T) => Array.from({ length: this.below(maxCount + 1) }, item)
    const operation = () => ({ request: this.#operation(depth) })
    const compare = this.oneIn(60) ? Array(127 + this.below(3)).fill(this.#compare()) : list(2, () => this.#compare())
    const request = { compare, success: list(4, operation), failure: list(3, operation) }
    // etcd does not always notice that a transaction deletes a key and then keeps its value or lease, and crashes.
    const operations = flatten([{ request: { case: 'requestTxn', value: request } }])
    if (operations.some((each) => each?.case === 'requestDeleteRange')) {
      for (const each of operations)
        if (each?.case === 'requestPut') Object.assign(each.value, { ignoreValue: false, ignoreLease: false })
    }
    return request
  }

  watch(): WatchCreateRequest {
    // etcd sends no progress response while a watcher waits for a future revision.
    const startRevision = this.oneIn(30) ? -1 : this.oneIn(3) ? 0 : Math.min(this.someRevision(), this.revision)
    return WatchCreateRequest.create({
      ...this.#keyRange(3),
      watchId: this.watchId(),
      startRevision,
      fragment: this.oneIn(4),
      // etcd has lost the previous entries of the events at the compacted revision. PD still has them.
      prevKv: this.oneIn(2) && startRevision !== this.compactRevision,
      filters: this.oneIn(4) ? [this.pick([0, 1] as const)] : [],
    })
  }

  watchId(): number {
    return 1 + this.below(8)
  }

  #key(): Uint8Array {
    return this.oneIn(100) ? bytes('') : this.pick(keys)
  }

  #keyRange(rangeWeight: number): { key: Uint8Array; rangeEnd: Uint8Array } {
    const [key, rangeEnd] = [this.#key(), this.oneIn(4) ? bytes('\0') : this.pick(keys)]
    return { key, rangeEnd: this.below(rangeWeight + 2) < 2 ? bytes('') : rangeEnd }
  }

  #operation(depth: number): RequestOp['request'] {
    const choice = this.below(depth < 2 ? 9 : 8)
    if (choice < 3) return { case: 'requestRange', value: this.range() }
    if (choice < 7) return { case: 'requestPut', value: this.put() }
    if (choice < 8) return { case: 'requestDeleteRange', value: this.deleteRange() }
    return { case: 'requestTxn', value: this.txn(depth + 1) }
  }

  #compare(): Compare {
    const revision = this.oneIn(3) ? 0 : this.someRevision()
    const operands: Compare['targetUnion'][] = [
      { case: 'version', value: this.below(4) },
      { case: 'createRevision', value: revision },
      { case: 'modRevision', value: revision },
      { case: 'value', value: this.pick(values) },
      { case: 'lease', value: this.oneIn(3) ? 0n : this.leaseId() },
    ]
    const target = this.below(operands.length) as Compare['target']
    const result = this.below(4) as Compare['result']
    return { ...this.#keyRange(1), result, target, targetUnion: this.oneIn(10) ? undefined : operands[target] }
  }
}

function flatten(operations: readonly RequestOp[]): RequestOp['request'][] {
  return operations.flatMap(({ request }) =>
    request?.case === 'requestTxn' ? flatten([...request.value.success, ...request.value.failure]) : [request],
  )
}

/** True if the transaction has both kinds of operation, in any of its branches. */
export function deletesAndPuts(request: TxnRequest): boolean {
  const kinds = flatten([{ request: { case: 'requestTxn', value: request } }]).map((each) => each?.case)
  return kinds.includes('requestDeleteRange') && kinds.includes('requestPut')
}
