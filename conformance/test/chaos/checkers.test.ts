// @module-tag low-risk
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  buildPorcupine,
  findChangeAnomalies,
  findRegisterAnomalies,
  findRollbackAnomalies,
  findTxnAnomalies,
} from '../../src/chaos/checkers.ts'
import type { RecordedBatch, RecordedTxn, RegisterOperation } from '../../src/chaos/history.ts'

const [register, list] = ['raw0/0', 'txn0/0']

function read(at: number, found: string): RegisterOperation {
  return { client: 0, key: register, outcome: 'read', found, invokedUs: at * 10, returnedUs: at * 10 + 5 }
}

function swap(
  at: number,
  found: string,
  written: string,
  outcome: 'swapped' | 'unknown' = 'swapped',
): RegisterOperation {
  return { ...read(at, found), outcome, written }
}

function append(id: number, seen: number[], more: Partial<RecordedTxn> = {}): RecordedTxn {
  const startTs = BigInt(id * 10)
  const [reads, appends] = [new Map([[list, seen]]), new Map([[list, 1]])]
  return { id, startTs, minStartTs: 0n, commitTs: startTs + 5n, outcome: 'committed', reads, appends, ...more }
}

describe('the register checker', { tags: ['tools', 'long'] }, () => {
  let porcupine: string
  let directory: string
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'stratakv-porcupine-'))
    porcupine = await buildPorcupine()
  }, 600_000)
  afterAll(() => rm(directory, { recursive: true }))
  const check = (operations: RegisterOperation[], timeoutMs?: number) =>
    findRegisterAnomalies(porcupine, directory, [swap(1, '', 'a'), ...operations], timeoutMs)

  it('accepts swaps of unknown outcome that take effect late or never', async () => {
    const unknown = Array.from({ length: 100 }, (_, id) => swap(2, 'a', `b${id}`, 'unknown'))
    expect(await check([read(1, ''), ...unknown, read(3, 'a'), read(4, 'b7')])).toEqual([])
  })

  it.each([
    ['a stale read', [read(2, '')]],
    ['two swaps of one value', [swap(2, 'a', 'b'), swap(2, 'a', 'c')]],
    ['a value that was never written', [read(2, 'x')]],
    ['a read from the future', [read(2, 'b'), swap(3, 'a', 'b', 'unknown')]],
    ['an unknown swap that is undone', [swap(2, 'a', 'b', 'unknown'), read(3, 'b'), read(4, 'a')]],
  ])('rejects %s', async (_, operations) => {
    expect(await check(operations)).toEqual([`${register} is not linearizable`])
  })

  it('fails when it times out, crashes or has nothing to check', async () => {
    const exponential = [...Array(60).fill(read(2, 'a')), read(3, 'x')]
    expect(await check(exponential, 1)).toEqual([`inconclusive: no verdict on ${register}`])
    expect((await check([], Number.NaN)).join()).toContain('inconclusive: Porcupine ended with 1')
    expect((await findRegisterAnomalies(porcupine, directory, [read(1, '')])).join()).toContain('no progress')
  })
})

describe('the transaction checker', () => {
  const check = (txns: RecordedTxn[], final: number[]) =>
    [...findTxnAnomalies(txns, new Map([[list, final]]))].join('\n')

  it('accepts a serial history', () => {
    expect(check([append(1, []), append(2, [1])], [1, 2])).toBe('')
  })

  it.each([
    ['lost-write', [append(1, []), append(2, [1])], [1]],
    ['lost-update', [append(1, []), append(2, [])], [2]],
    ['aborted-read', [append(1, [], { outcome: 'aborted' })], [1]],
    ['garbage-read', [], [1]],
    ['after a commit', [append(1, [], { minStartTs: 11n })], [1]],
    ['no progress', [], []],
  ])('reports %s', (anomaly, txns, final) => {
    expect(check(txns, final)).toContain(anomaly)
  })
})

describe('the change stream checker', () => {
  const change = (key: string, value: string, timestamp: bigint) => ({ key, value, timestamp })
  const [a, b] = [change(register, 'a', 1n), change(register, 'b', 2n)]
  const [first, second] = [change(list, '1', 15n), change(list, '1,2', 25n)]
  const batch = (checkpoint: bigint, ...changes: RecordedBatch['changes']) => ({ changes, checkpoint })
  const registers = [swap(1, '', 'a', 'unknown'), swap(2, 'a', 'b')]
  const txns = [append(1, []), append(2, [1])]
  const final = { timestamp: 30n, registers: new Map([[register, 'b']]), lists: new Map([[list, [1, 2]]]) }
  const check = (batches: RecordedBatch[]) => [...findChangeAnomalies({ registers, txns, batches }, final)].join('\n')

  it('accepts a complete stream', () => {
    expect(check([batch(15n, a, b, first), batch(15n), batch(30n, second)])).toBe('')
  })

  it.each([
    ['a lost commit that was overwritten', [batch(30n, a, b, second)], 'expected 1, got 1,2'],
    ['a lost swap that was overwritten', [batch(30n, b, first, second)], 'expected a, got b'],
    ['a lost key', [batch(30n, a, b)], 'expected 1, got nothing'],
    ['a duplicate', [batch(30n, a, b, first, second, second)], 'expected nothing'],
    ['a key that was never written', [batch(30n, a, b, first, second, change('x', 'y', 26n))], 'version 1 of x'],
    ['a wrong order', [batch(30n, a, first, b, second)], 'out of order'],
    ['a change behind a checkpoint', [batch(15n, a, b), batch(30n, first, second)], 'out of order'],
    ['a checkpoint that goes back', [batch(40n, a, b, first, second), batch(30n)], 'went back'],
    ['a wrong timestamp', [batch(30n, a, b, first, { ...second, timestamp: 26n })], 'committed at 25'],
    ['a stream that stalls', [batch(29n, a, b, first, second)], 'inconclusive'],
  ])('reports %s', (_, batches, anomaly) => {
    expect(check(batches)).toContain(anomaly)
  })
})

describe('the rollback checker', () => {
  const appends = new Map([
    [list, 1],
    ['txn1/0', 1],
  ])
  const history = {
    registers: [swap(1, '', 'v1'), swap(2, 'v1', 'v2'), swap(3, 'v2', 'v3')],
    txns: [append(1, []), append(2, [1], { appends }), append(3, [1, 2])],
    batches: [],
  }
  // The first write of each kind was acknowledged before the copy, and the second was in flight.
  const mark = { registerCount: 1, txnCount: 1, lastRegisterId: 2, lastTxnId: 2 }
  const check = (changes: Record<string, string | undefined>) => {
    const entries = Object.entries({ old: 'a', [register]: 'v1', [list]: '1', ...changes })
    const state = new Map(entries.filter((entry): entry is [string, string] => entry[1] !== undefined))
    return [...findRollbackAnomalies(history, mark, new Map([['old', 'a']]), state)]
  }

  it('accepts either outcome of a write in flight', () => {
    expect(check({})).toEqual([])
    expect(check({ [register]: 'v2', [list]: '1,2', 'txn1/0': '2' })).toEqual([])
  })

  it.each([
    [{ [register]: undefined }, 'lost the write of v1'],
    [{ [list]: undefined }, 'lost the write of transaction 1'],
    [{ [list]: '1,2' }, 'lost the write of transaction 2'],
    [{ [register]: 'v3' }, 'after the copy'],
    [{ [list]: '1,3' }, 'after the copy'],
    [{ old: 'b' }, 'expected a, got b'],
  ])('rejects %o', (changes, anomaly) => {
    expect(check(changes)).toEqual([expect.stringContaining(anomaly)])
  })
})
