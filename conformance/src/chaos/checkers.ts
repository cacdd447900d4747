import { join } from 'node:path'
import type { Timestamp } from '@stratakv/core'
import { snapshotIsolationAnomalies } from '@stratakv/testkit/internal'
import { runProgram } from '../child-program.ts'
import { buildGo } from '../go-toolchain.ts'
import {
  type ChaosHistory,
  type FinalState,
  generationOf,
  type HistoryMark,
  type RecordedTxn,
  type RegisterOperation,
  type State,
  writeRecords,
} from './history.ts'

// Each checker returns descriptions of the anomalies that it finds. An inconclusive check also counts as an anomaly.

const maxPorcupineMs = 600_000

/**
 * Builds the Porcupine linearizability checker.
 *
 * @returns the path of the executable
 * @throws ProgramFailedError if the build fails or Go is missing
 */
export function buildPorcupine(): Promise<string> {
  const root = join(import.meta.dirname, '..', '..')
  return buildGo(join(root, 'porcupine'), '.', join(root, '.bin', 'porcupine'))
}

/**
 * Checks linearizability with Porcupine. Writes the history to `directory`, with a visualization of the first key that
 * fails.
 */
export async function findRegisterAnomalies(
  porcupine: string,
  directory: string,
  operations: readonly RegisterOperation[],
  keyTimeoutMs = 60_000,
): Promise<string[]> {
  const path = join(directory, 'registers.jsonl')
  await writeRecords(path, operations)
  const { code, signal, lines } = await runProgram(porcupine, [path, `${keyTimeoutMs}ms`], maxPorcupineMs)
  if (code !== 0) return [`inconclusive: Porcupine ended with ${signal ?? code}: ${lines.at(-1)}`]
  const resultLines = new Set(lines)
  const anomalies = [...new Set(operations.map(({ key }) => key))]
    .filter((key) => !resultLines.has(`Ok ${key}`))
    .map((key) =>
      resultLines.has(`Illegal ${key}`) ? `${key} is not linearizable` : `inconclusive: no verdict on ${key}`,
    )
  if (!operations.some(({ outcome }) => outcome === 'swapped')) anomalies.push('no progress: no swap succeeded')
  return anomalies
}

/**
 * Checks snapshot isolation, and that no transaction has a `start_ts` lower than a `commit_ts` that was acknowledged
 * before the transaction began.
 */
export function* findTxnAnomalies(txns: readonly RecordedTxn[], lists: FinalState['lists']): Iterable<string> {
  const txnGroups = Map.groupBy(txns, ({ reads, appends }) =>
    generationOf([...reads.keys(), ...appends.keys()][0] ?? ''),
  )
  const listGroups = Map.groupBy(lists, ([key]) => generationOf(key))
  const clients = new Map(txns.map(({ id, client }) => [id, client]))
  const describe = (id: number) => (clients.get(id) === undefined ? id : `${id} (${clients.get(id)})`)
  for (const generation of new Set([...txnGroups.keys(), ...listGroups.keys()])) {
    const history = { txns: txnGroups.get(generation) ?? [], finalLists: new Map(listGroups.get(generation)) }
    for (const { type, key, txns: ids, detail } of snapshotIsolationAnomalies(history)) {
      yield `${type} on ${key ?? 'several keys'}, transactions ${ids.map(describe).join(', ')}: ${detail}`
    }
  }
  for (const { id, startTs, minStartTs } of txns) {
    if (startTs < minStartTs)
      yield `transaction ${id} began after a commit at ${minStartTs} but got the lower start_ts ${startTs}`
  }
  if (!txns.some(({ outcome, appends }) => outcome === 'committed' && appends.size > 0))
    yield 'no progress: no transaction committed'
}

/**
 * Checks that the change stream delivered exactly the versions that led to the final state: each once, in commit order,
 * and no later than the checkpoint that covers it.
 */
export function* findChangeAnomalies(history: ChaosHistory, final: FinalState): Iterable<string> {
  let minNextTs = 0n
  for (const { changes, checkpoint } of history.batches) {
    for (const { key, timestamp } of changes) {
      if (timestamp < minNextTs || timestamp > checkpoint) {
        yield `${key} at ${timestamp} is out of order: expected a timestamp from ${minNextTs} to ${checkpoint}`
      } else minNextTs = timestamp
    }
    if (checkpoint + 1n < minNextTs) yield `the checkpoint went back to ${checkpoint}`
    minNextTs = checkpoint + 1n
  }
  if (minNextTs <= final.timestamp) yield `inconclusive: the stream did not reach ${final.timestamp}`

  // A CAS that timed out may be applied after the final read and still get a lower timestamp than that read, because
  // stores prefetch timestamps. Such writes are excluded from the comparison with the final state.
  const lateWrites = new Set(
    history.registers
      .filter(({ key, outcome, found }) => outcome === 'unknown' && found === final.registers.get(key))
      .map(({ written }) => written),
  )
  const changes = history.batches
    .flatMap((batch) => batch.changes.map((change) => ({ ...change, value: change.value.trimEnd() })))
    .filter(({ value, timestamp }) => timestamp <= final.timestamp && !lateWrites.has(value))
  if (changes.length === 0) yield 'no progress: no change was delivered'
  const delivered = Map.groupBy(changes, ({ key }) => key)
  const expected = expectedVersions(history, final)
  for (const key of new Set([...expected.keys(), ...delivered.keys()])) {
    const [expectedValues, deliveredChanges] = [expected.get(key) ?? [], delivered.get(key) ?? []]
    for (let index = 0; index < Math.max(expectedValues.length, deliveredChanges.length); index++) {
      if (expectedValues[index] === deliveredChanges[index]?.value) continue
      yield `version ${index + 1} of ${key}: expected ${expectedValues[index] ?? 'nothing'}, got ${deliveredChanges[index]?.value ?? 'nothing'}`
      break
    }
  }

  const commitTsByTxnId = new Map<number, Timestamp | undefined>(history.txns.map(({ id, commitTs }) => [id, commitTs]))
  for (const { key, value, timestamp } of changes) {
    if (!final.lists.has(key)) continue
    const id = Number(value.split(',').at(-1))
    // If the commit was not acknowledged, all changes of the transaction must still have the same timestamp.
    const commitTs = commitTsByTxnId.get(id) ?? timestamp
    commitTsByTxnId.set(id, commitTs)
    if (timestamp !== commitTs) yield `${key} changed at ${timestamp}, but transaction ${id} committed at ${commitTs}`
  }
}

export function* findDifferences(expected: State, found: State): Iterable<string> {
  for (const key of new Set([...expected.keys(), ...found.keys()]))
    if (expected.get(key) !== found.get(key))
      yield `${key}: expected ${expected.get(key) ?? 'nothing'}, got ${found.get(key) ?? 'nothing'}`
}

/**
 * Checks the data of a cluster that was put back to a copy from `mark`. It has every write that was acknowledged by
 * then, none that began later, and each transaction completely or not at all.
 * @param base the data with which the history began
 */
export function* findRollbackAnomalies(
  { registers, txns }: ChaosHistory,
  mark: HistoryMark,
  base: State,
  state: State,
): Iterable<string> {
  yield* findDifferences(base, new Map([...state].filter(([key]) => base.has(key))))
  for (const { key, outcome, found, written } of registers.slice(0, mark.registerCount))
    if (outcome === 'swapped' && found === (state.get(key) ?? '')) yield `${key} has lost the write of ${written}`
  const idsOf = (key: string) => state.get(key)?.replace('v', '').split(',').map(Number) ?? []
  for (const [index, { id, commitTs, appends }] of txns.entries()) {
    const missing = [...appends.keys()].filter((key) => !idsOf(key).includes(id))
    const mustBeThere = (index < mark.txnCount && commitTs !== undefined) || missing.length < appends.size
    if (mustBeThere && missing.length > 0) yield `${missing[0]} has lost the write of transaction ${id}`
  }
  for (const key of state.keys()) {
    const lastId = key.startsWith('raw') ? mark.lastRegisterId : mark.lastTxnId
    if (!base.has(key) && idsOf(key).some((id) => id > lastId)) yield `${key} has a write from after the copy`
  }
}

/**
 * Returns the expected versions of each key, oldest first: the prefixes of a list, or the chain of swaps that led to a
 * register's final value.
 */
function expectedVersions({ registers }: ChaosHistory, final: FinalState): Map<string, string[]> {
  const versions = new Map<string, string[]>()
  for (const [key, list] of final.lists)
    versions.set(
      key,
      list.map((_, index) => list.slice(0, index + 1).join()),
    )
  const previousValues = new Map(registers.map(({ written, found }) => [written, found]))
  for (const [key, last] of final.registers) {
    const values: string[] = []
    for (let value = last; value !== ''; value = previousValues.get(value) ?? '') values.unshift(value)
    versions.set(key, values)
  }
  return versions
}
