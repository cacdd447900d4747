import type { Profiler } from 'node:inspector'
import { toFrame } from '../call-frame.ts'
import type { ProfileBuilder, SampleType, StackId } from '../stacks/profile-builder.ts'
import { addonFunctionNames } from './addon-functions.ts'
import { beginRecording } from './cpu-sampler.ts'

/**
 * The sample types of a `cpu` profile, in order:
 *
 * - `samples`: how often the stack was sampled.
 * - `wall`: wall time, including idle time, which has the stack `(idle)`.
 * - `cpu`: wall time excluding `(idle)`. Code outside JavaScript, such as system calls, appears as `(program)`.
 *
 * pprof tools show the last type, `cpu`, by default.
 */
export const cpuSampleTypes: readonly SampleType[] = [
  { type: 'samples', unit: 'count' },
  { type: 'wall', unit: 'nanoseconds' },
  { type: 'cpu', unit: 'nanoseconds' },
]

const nanosPerMicro = 1000

/**
 * Adds a V8 profile to a builder with {@link cpuSampleTypes}. Each sample accounts for the time until the next sample.
 *
 * Samples whose innermost frame is {@link beginRecording} are dropped: V8 injects such a sample whenever any recording
 * starts, so they do not reflect where the thread spends its time. Their time is attributed to the previous sample, or
 * to the next sample if there is no previous one.
 */
export function addCpuProfile(builder: ProfileBuilder, profile: Profiler.Profile): void {
  const { nodes, samples = [], timeDeltas = [], startTime, endTime } = profile
  const stacks = buildStacks(builder, nodes)
  const idleNodeIds = new Set(nodes.filter(isIdle).map(({ id }) => id))
  const injectedNodeIds = new Set(nodes.filter(isInjected).map(({ id }) => id))

  const sums = new Map<number, { count: number; us: number }>()
  let timeUs = startTime
  const times = timeDeltas.map((delta) => (timeUs += delta))
  const realSamples = samples
    .map((node, index) => ({ node, at: times[index]! }))
    .filter(({ node }) => !injectedNodeIds.has(node))

  for (const [index, { node, at }] of realSamples.entries()) {
    const startUs = index === 0 ? startTime : at
    // V8 can report samples out of order by a few microseconds.
    const durationUs = Math.max(0, (realSamples[index + 1]?.at ?? endTime) - startUs)
    const sum = sums.get(node)
    if (sum === undefined) sums.set(node, { count: 1, us: durationUs })
    else {
      sum.count++
      sum.us += durationUs
    }
  }

  for (const [node, { count, us }] of sums) {
    const stack = stacks.get(node)!
    // Samples of the root itself have no stack.
    if (stack === 0) continue
    const ns = us * nanosPerMicro
    builder.add(stack, [count, ns, idleNodeIds.has(node) ? 0 : ns])
  }
}

/** Returns the stack ID of each node. V8 lists callers before their callees. */
function buildStacks(builder: ProfileBuilder, nodes: readonly Profiler.ProfileNode[]): Map<number, StackId> {
  const stacks = new Map<number, StackId>()
  // The first node is `(root)`, which is on every stack and carries no information.
  const [root, ...others] = nodes
  if (root === undefined) return stacks
  const callers = new Map<number, number>()
  for (const { id, children = [] } of nodes) for (const child of children) callers.set(child, id)
  stacks.set(root.id, 0)
  const addonNames = addonFunctionNames()
  // Node's own bindings have common names such as `run`, which an addon may have too. Only Node's modules call them.
  const calledByNode = new Set(
    nodes.flatMap(({ callFrame, children = [] }) => (callFrame.url.startsWith('node:') ? children : [])),
  )
  for (const { id, callFrame } of others) {
    const isNative = callFrame.url === '' && callFrame.lineNumber < 0
    const isAddon = isNative && !calledByNode.has(id) && addonNames.has(callFrame.functionName)
    const frame = toFrame(isAddon ? { ...callFrame, functionName: '(native addon)' } : callFrame)
    stacks.set(id, builder.stack(stacks.get(callers.get(id)!)!, builder.frame(frame)))
  }
  return stacks
}

function isIdle({ callFrame }: Profiler.ProfileNode): boolean {
  return callFrame.functionName === '(idle)' && callFrame.url === ''
}

function isInjected({ callFrame }: Profiler.ProfileNode): boolean {
  return callFrame.functionName === beginRecording.name
}
