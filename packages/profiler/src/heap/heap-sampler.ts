import type { HeapProfiler, Session } from 'node:inspector'
import { getHeapStatistics } from 'node:v8'
import type { Profile } from 'pprof-format'
import { frameOf } from '../call-frame.ts'
import { type LocateFrame, ProfileBuilder, type StackId, type ValueMeaning } from '../stacks/profile-builder.ts'

/** Remembers, for one of many objects in memory, the stack that made it. */
export interface HeapSampler {
  /** True when a capture pauses the thread for about 3 ms. Otherwise it collects all garbage first, which can take much longer. */
  readonly isGentle: boolean
  /**
   * Objects that are in memory now and were made since the sampler was opened, as the parts of a profile for {@link encodeParts}.
   * @param unixMs the present time
   */
  capture(unixMs: number): Iterable<Profile>
  close(): void
}

/** One object is remembered for so many bytes of new objects, as in V8 and Go. */
const sampleBytes = 512 * 1024
const maxStackDepth = 64

/**
 * Opens the sampler of `@datadog/pprof` where this optional package is installed and has a binary for the machine, and otherwise the one of
 * Node's inspector. Both stand on the same part of V8, but the inspector cannot read it without collecting garbage.
 *
 * @throws when Node has no inspector either
 */
export async function openHeapSampler(locate: LocateFrame): Promise<HeapSampler> {
  return (await openGentleSampler(locate)) ?? (await openInspectorSampler(locate))
}

const spaceMeaning: ValueMeaning = { type: 'inuse_space', unit: 'bytes' }
const objectsMeaning: ValueMeaning = { type: 'inuse_objects', unit: 'count' }

/** A function that has made objects, as V8 gives it to `@datadog/pprof`. */
interface AllocationNode {
  readonly name?: string | undefined
  readonly scriptName: string
  /** From 1. */
  readonly lineNumber?: number | undefined
  readonly allocations: readonly { readonly sizeBytes: number; readonly count: number }[]
  readonly children: readonly AllocationNode[]
}

async function openGentleSampler(locate: LocateFrame): Promise<HeapSampler | undefined> {
  // The package is CommonJS, and loading it fails where it has no binary for the machine.
  const module = await import('@datadog/pprof').catch(() => undefined)
  if (module === undefined) return undefined
  const { heap } = module.default ?? module
  heap.start(sampleBytes, maxStackDepth)
  return {
    isGentle: true,
    capture(unixMs) {
      const builder = new ProfileBuilder([objectsMeaning, spaceMeaning], locate)
      const add = ({ name, scriptName, lineNumber = 0, allocations, children }: AllocationNode, caller: StackId) => {
        const frame = frameOf({ functionName: name ?? '', url: scriptName, lineNumber: lineNumber - 1 })
        const stack = builder.stack(caller, builder.frame(frame))
        for (const { sizeBytes, count } of allocations) builder.add(stack, [count, sizeBytes * count])
        for (const child of children) add(child, stack)
      }
      // The package can make a profile itself, but stops the thread for several times as long.
      for (const child of (heap.v8Profile() as AllocationNode).children) add(child, 0)
      const external = builder.stack(0, builder.frame({ name: '(external)', file: '', line: 0 }))
      builder.add(external, [1, getHeapStatistics().external_memory])
      return builder.parts({ unixMs, durationMs: 0 }, { of: spaceMeaning, amount: sampleBytes })
    },
    close: () => heap.stop(),
  }
}

/** @internal Exported for its test. */
export async function openInspectorSampler(locate: LocateFrame): Promise<HeapSampler> {
  const { Session } = await import('node:inspector')
  const session = new Session()
  session.connect()
  session.post('HeapProfiler.startSampling', { samplingInterval: sampleBytes, stackDepth: maxStackDepth })
  return {
    isGentle: false,
    capture(unixMs) {
      // The inspector does not say how many objects there are.
      const builder = new ProfileBuilder([spaceMeaning], locate)
      const add = ({ callFrame, selfSize, children }: HeapProfiler.SamplingHeapProfileNode, caller: StackId) => {
        const stack = builder.stack(caller, builder.frame(frameOf(callFrame)))
        if (selfSize > 0) builder.add(stack, [selfSize])
        for (const child of children) add(child, stack)
      }
      // The head is `(root)`, which is on every stack and says nothing.
      for (const child of samplingProfile(session).head.children) add(child, 0)
      return builder.parts({ unixMs, durationMs: 0 }, { of: spaceMeaning, amount: sampleBytes })
    },
    close: () => session.disconnect(),
  }
}

/** The inspector of the same thread answers within the call. */
function samplingProfile(session: Session): HeapProfiler.SamplingHeapProfile {
  let answer: HeapProfiler.SamplingHeapProfile | undefined
  let failure: Error | null = null
  session.post('HeapProfiler.getSamplingProfile', (error, result) => {
    failure = error
    answer = result?.profile
  })
  if (answer === undefined) throw failure ?? new Error('the inspector has given no heap profile')
  return answer
}
