import type { LogModel } from './log-model.ts'
import type { Script, Step } from './script.ts'

/** Returns a step that puts one value of `valueBytes` bytes in region 1, typically to fill a file. */
export function createPutStep(valueBytes: number): Step {
  const key = new TextEncoder().encode('end')
  return { type: 'write', changes: [{ type: 'put', region: 1, key, value: new Uint8Array(valueBytes) }], sync: true }
}

/**
 * Returns steps that make a purge write atomic groups. The first purge moves more than one batch of region 1's live
 * entries into the rewrite queue, together with the entries of temporary regions. Those regions are then cleaned, which
 * turns most of the rewrite queue into garbage, so the second purge rewrites the rewrite queue itself.
 */
export function createAtomicGroupPurgeSteps(model: LogModel): Script {
  const temporaryRegions = Array.from({ length: 30 }, (_, index) => 1_000 + index)
  const entries = Array.from({ length: 20 }, () => ({ kind: 'bytes', bytes: Uint8Array.of(1) }) as const)
  const appends = temporaryRegions.map((region) => ({
    type: 'append' as const,
    region,
    firstIndex: 1,
    term: 1,
    entries,
  }))
  return [
    compactAll(model),
    createAppendStep(model, 8, 50_000),
    { type: 'write', changes: appends, sync: true },
    ...Array.from({ length: 20 }, () => createPutStep(17_000)),
    { type: 'purge' },
    { type: 'write', changes: temporaryRegions.map((region) => ({ type: 'clean' as const, region })), sync: true },
    { type: 'purge' },
  ]
}

/** Returns a step that appends `count` entries of `dataBytes` bytes each to region 1. */
export function createAppendStep(model: LogModel, count: number, dataBytes: number): Step {
  const firstIndex = model.nextIndex(1) ?? model.logStartIndex(1) + 1
  const entries = Array.from({ length: count }, (_, seed) => {
    return { kind: 'incompressible', seed, length: dataBytes } as const
  })
  return { type: 'write', changes: [{ type: 'append', region: 1, firstIndex, term: 1, entries }], sync: true }
}

/** Returns a step that compacts all but the last entry of each region. */
export function compactAll(model: LogModel): Step {
  const changes = model.dump().flatMap(({ region, last }) => {
    return last === null ? [] : [{ type: 'compact' as const, region, index: last }]
  })
  return { type: 'write', changes, sync: true }
}
