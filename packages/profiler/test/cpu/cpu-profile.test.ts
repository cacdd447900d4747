import type { Profiler } from 'node:inspector'
import { createRequire } from 'node:module'
import { expect, test } from 'vitest'
import { addCpuProfile, cpuSampleTypes } from '../../src/cpu/cpu-profile.ts'
import { beginRecording } from '../../src/cpu/cpu-sampler.ts'
import { decodeProfile, functionTotals, stackTree } from '../../src/stacks/index.ts'
import { ProfileBuilder } from '../../src/stacks/profile-builder.ts'
import { encodeChunks } from '../../src/stacks/profile-codec.ts'

const frame = (functionName: string) => ({ functionName, scriptId: '1', url: '', lineNumber: 0, columnNumber: 0 })

/** Microseconds of `wall` by function. */
async function wallOf(recorded: Partial<Profiler.Profile>): Promise<Record<string, number>> {
  const nodes = [
    { id: 1, callFrame: frame('(root)'), children: [2, 3, 4] },
    { id: 2, callFrame: frame(beginRecording.name) },
    { id: 3, callFrame: frame('work') },
    { id: 4, callFrame: frame('(idle)') },
  ]
  const builder = new ProfileBuilder(cpuSampleTypes)
  addCpuProfile(builder, { nodes, startTime: 1000, endTime: 1100, ...recorded })
  const chunks = builder.chunks({ unixMs: 0, durationMs: 1 }, { sampleType: cpuSampleTypes[2]!, amount: 1 })
  const tree = stackTree(await decodeProfile(await encodeChunks(chunks)), 'wall', 1000)
  return Object.fromEntries(functionTotals(tree).map(({ name, self }) => [name, self]))
}

test("a sample lasts until the next one, and the time of V8's initial injected sample goes to the next sample", async () => {
  // The samples are at 1002, 1020, 1050 and 1080.
  const wall = await wallOf({ samples: [2, 3, 4, 3], timeDeltas: [2, 18, 30, 30] })
  expect(wall).toEqual({ work: 50 + 20, waiting: 30 })
})

test('the time of a sample injected when another recording starts goes to the previous sample', async () => {
  // The samples are at 1002, 1020, 1050 and 1080.
  const wall = await wallOf({ samples: [2, 4, 2, 3], timeDeltas: [2, 18, 30, 30] })
  expect(wall).toEqual({ waiting: 80, work: 20 })
})

test('a recording that stopped before its first real sample adds nothing', async () => {
  expect(await wallOf({ samples: [2], timeDeltas: [2] })).toEqual({})
})

test('does not name the function of a native addon, because V8 picks an arbitrary one', async () => {
  const require = createRequire(import.meta.url)
  require('@datadog/pprof')
  const addon = Object.values(require.cache).find((module) => /pprof.*\.node$/.test(module?.id ?? ''))!.exports
  const name = Object.keys(addon).find((key) => typeof addon[key] === 'function')!
  const nodes = [
    { id: 1, callFrame: frame('(root)'), children: [2, 3] },
    { id: 2, callFrame: { ...frame(name), lineNumber: -1 } },
    { id: 3, callFrame: frame(name) },
  ]
  expect(await wallOf({ nodes, samples: [2, 3], timeDeltas: [0, 30] })).toEqual({ '(native addon)': 30, [name]: 70 })

  // One of Node's bindings keeps its name, although the addon has the same one.
  const binding = [
    { id: 1, callFrame: frame('(root)'), children: [3] },
    { id: 3, callFrame: { ...frame('pbkdf2Sync'), url: 'node:internal/crypto/pbkdf2' }, children: [2] },
    nodes[1]!,
  ]
  expect(await wallOf({ nodes: binding, samples: [2], timeDeltas: [0] })).toMatchObject({ [name]: 100 })
})
