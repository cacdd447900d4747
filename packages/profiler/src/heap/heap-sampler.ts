import type { HeapProfiler, Session } from 'node:inspector'
import { getHeapStatistics } from 'node:v8'
import type { Profile } from 'pprof-format'
import { toFrame } from '../call-frame.ts'
import { ProfileBuilder, type SampleType, type StackId } from '../stacks/profile-builder.ts'

/** Samples live heap objects and records the stack that allocated each. */
export interface HeapSampler {
  /**
   * True if a capture pauses the thread for only about 3 ms. If false, a capture first forces a full GC, which can take
   * much longer.
   */
  readonly isLowOverhead: boolean
  /**
   * Returns the live objects allocated since the sampler was opened, as profile chunks for {@link encodeChunks}.
   * @param unixMs the current time
   */
  capture(unixMs: number): Iterable<Profile>
  close(): void
}

/**
 * One allocation is sampled per this many allocated bytes. A busy node allocates 200 MB per second, so the default of V8
 * and Go, 512 KiB, cost 0.7% of its CPU time.
 */
const samplingIntervalBytes = 2 * 1024 * 1024
const maxStackDepth = 64

/**
 * Opens the `@datadog/pprof` sampler if that optional package is installed with a binary for this platform, and Node's
 * inspector sampler otherwise. Both use the same V8 facility, but the inspector cannot read the samples without forcing
 * a GC.
 *
 * @throws if Node has no inspector either
 */
export async function openHeapSampler(): Promise<HeapSampler> {
  return (await openPprofSampler()) ?? (await openInspectorSampler())
}

const spaceType: SampleType = { type: 'inuse_space', unit: 'bytes' }
const objectsType: SampleType = { type: 'inuse_objects', unit: 'count' }

/** An allocating function, as V8 reports it to `@datadog/pprof`. */
interface AllocationNode {
  readonly name?: string | undefined
  readonly scriptName: string
  /** One-based. */
  readonly lineNumber?: number | undefined
  /** One-based. */
  readonly columnNumber?: number | undefined
  readonly allocations: readonly { readonly sizeBytes: number; readonly count: number }[]
  readonly children: readonly AllocationNode[]
}

async function openPprofSampler(): Promise<HeapSampler | undefined> {
  // The package is CommonJS, and fails to load if it has no binary for this platform.
  const module = await import('@datadog/pprof').catch(() => undefined)
  if (module === undefined) return undefined

  const { heap } = module.default ?? module
  heap.start(samplingIntervalBytes, maxStackDepth)
  return {
    isLowOverhead: true,
    capture(unixMs) {
      const builder = new ProfileBuilder([objectsType, spaceType])
      const addNode = (
        { name, scriptName, lineNumber = 0, columnNumber = 0, allocations, children }: AllocationNode,
        caller: StackId,
      ) => {
        const frame = toFrame({
          functionName: name ?? '',
          url: scriptName,
          lineNumber: lineNumber - 1,
          columnNumber: columnNumber - 1,
        })
        const stack = builder.stack(caller, builder.frame(frame))
        for (const { sizeBytes, count } of allocations) builder.add(stack, [count, sizeBytes * count])
        for (const child of children) addNode(child, stack)
      }

      // `@datadog/pprof` can build a pprof profile itself, but that blocks the thread several times longer.
      for (const child of (heap.v8Profile() as AllocationNode).children) addNode(child, 0)
      const external = builder.stack(0, builder.frame({ name: '(external)', file: '', line: 0 }))
      builder.add(external, [1, getHeapStatistics().external_memory])
      return builder.chunks({ unixMs, durationMs: 0 }, { sampleType: spaceType, amount: samplingIntervalBytes })
    },
    close: () => heap.stop(),
  }
}

async function openInspectorSampler(): Promise<HeapSampler> {
  const { Session } = await import('node:inspector')
  const session = new Session()
  session.connect()
  session.post('HeapProfiler.startSampling', { samplingInterval: samplingIntervalBytes, stackDepth: maxStackDepth })
  return {
    isLowOverhead: false,
    capture(unixMs) {
      // The inspector does not report object counts.
      const builder = new ProfileBuilder([spaceType])
      const addNode = ({ callFrame, selfSize, children }: HeapProfiler.SamplingHeapProfileNode, caller: StackId) => {
        const stack = builder.stack(caller, builder.frame(toFrame(callFrame)))
        if (selfSize > 0) builder.add(stack, [selfSize])
        for (const child of children) addNode(child, stack)
      }
      // The head is `(root)`, which is on every stack and carries no information.
      for (const child of readSamplingProfile(session).head.children) addNode(child, 0)
      return builder.chunks({ unixMs, durationMs: 0 }, { sampleType: spaceType, amount: samplingIntervalBytes })
    },
    close: () => session.disconnect(),
  }
}

/** Reads the heap sampling profile. Relies on the same-thread inspector responding synchronously. */
function readSamplingProfile(session: Session): HeapProfiler.SamplingHeapProfile {
  let profile: HeapProfiler.SamplingHeapProfile | undefined
  let failure: Error | null = null
  session.post('HeapProfiler.getSamplingProfile', (error, result) => {
    failure = error
    profile = result?.profile
  })
  if (profile === undefined) throw failure ?? new Error('the inspector returned no heap profile')
  return profile
}
