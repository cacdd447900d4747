import { type Random, randomBelow } from '@stratakv/core'
import type { Data } from './data.ts'
import type { LogModel } from './log-model.ts'
import type { OpenOptions, Script, ScriptChange, Step } from './script.ts'

export interface RandomScriptOptions {
  readonly random: Random
  /** The log contents after earlier scripts. Generating this script applies its changes to the model. */
  readonly model: LogModel
  readonly writeCount: number
  readonly open: OpenOptions
  /** Steps inserted between writes, each once per `every` writes. */
  readonly periodicSteps?: readonly { readonly step: Step; readonly every: number }[]
  /** If true, appends occasionally overwrite the tail of a log, as after a leader change. */
  readonly overwritesLogTails: boolean
  /**
   * If true, a compaction occasionally empties a log, which then continues at a higher index, as after a snapshot.
   * Never set this if queues are rewritten: if the file with the Compact command is purged, the compacted entries can
   * reappear and leave a hole in the log, which makes the Rust crate raft-engine panic.
   */
  readonly emptiesLogs: boolean
  /** Maximum size of an entry's data, in bytes. */
  readonly maxDataBytes: number
}

/** Region IDs whose varints have different lengths, up to `Number.MAX_SAFE_INTEGER`. */
const regions = [1, 2, 3, 127, 128, 300, 2 ** 31 + 7, 2 ** 53 - 1]
const keys = ['R', 'S', 'state', 'x'.repeat(200)].map((key) => new TextEncoder().encode(key))

/**
 * Generates a script that opens the engine and performs only valid writes: no append leaves a hole in a log or starts
 * below its first index.
 */
export function randomScript(options: RandomScriptOptions): Script {
  const { random, model } = options
  const steps: Step[] = [{ type: 'open', options: options.open }]
  for (let write = 1; write <= options.writeCount; write++) {
    const changes: ScriptChange[] = []
    for (let remaining = 1 + randomBelow(random, 4); remaining > 0; remaining--) {
      const change = randomChange(options, model)
      model.apply(change)
      changes.push(change)
    }
    steps.push({ type: 'write', changes, sync: randomBelow(random, 3) === 0 })
    for (const { step, every } of options.periodicSteps ?? []) if (write % every === 0) steps.push(step)
  }
  return steps
}

function randomChange(
  { random, maxDataBytes, overwritesLogTails, emptiesLogs }: RandomScriptOptions,
  model: LogModel,
): ScriptChange {
  const region = regions[randomBelow(random, regions.length)]!
  const [first, next] = [model.firstIndex(region), model.nextIndex(region)]
  const roll = randomBelow(random, 100)
  const key = keys[randomBelow(random, keys.length)]!
  if (roll < 20)
    return { type: 'put', region, key, value: new Uint8Array(randomBelow(random, 40)).fill(randomBelow(random, 256)) }
  if (roll < 25) return { type: 'delete', region, key }
  if (roll < 26) return { type: 'clean', region }
  if (roll < 36 && first !== undefined && next !== undefined) {
    const index = emptiesLogs && randomBelow(random, 12) === 0 ? next : first + randomBelow(random, next - first)
    return { type: 'compact', region, index }
  }
  const overwritesTail = overwritesLogTails && first !== undefined && next !== undefined && randomBelow(random, 8) === 0
  const overlap = overwritesTail ? randomBelow(random, next - first) : 0
  // An empty log restarts at a higher index, as after a snapshot. Lower indexes are avoided: raft-engine 0.2.0 accepts
  // an append to the compacted range, but then panics on recovery.
  const firstIndex = next === undefined ? model.logStartIndex(region) + 1 + randomBelow(random, 1_000) : next - overlap
  const entries = Array.from({ length: 1 + randomBelow(random, 6) }, () => randomData(random, maxDataBytes))
  return { type: 'append', region, firstIndex, term: 1 + randomBelow(random, 300), entries }
}

function randomData(random: Random, maxBytes: number): Data {
  // Most entries are small. The occasional large entry exercises block sizes and thresholds.
  const length =
    randomBelow(random, 10) === 0 ? randomBelow(random, maxBytes) : randomBelow(random, Math.min(maxBytes, 300))
  if (length < 4) return { kind: 'bytes', bytes: new Uint8Array(length).fill(length) }
  return { kind: randomBelow(random, 2) === 0 ? 'json' : 'incompressible', seed: random.uint32(), length }
}
