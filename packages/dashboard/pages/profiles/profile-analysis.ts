import { type DiffFunction, type DiffNode, diffFunctions, diffStacks, timesOf } from '@stratakv/profiler/internal'
import {
  collapsedStacks,
  decodeProfile,
  encodeProfile,
  type FunctionTotal,
  functionTotals,
  mergeProfiles,
  type Profile,
  type StackNode,
  type StackTree,
  stackTree,
} from '@stratakv/profiler/stacks'

/** The encoded profiles of one store. */
export type StoreProfiles = readonly Uint8Array[]

export interface AnalysisRequest {
  readonly kind: 'cpu' | 'heap'
  /** At least one store with at least one profile. */
  readonly stores: readonly StoreProfiles[]
  /** The baseline profiles, or `undefined` for no comparison. */
  readonly baseline: readonly StoreProfiles[] | undefined
}

/**
 * Aggregated profiles. Values are the CPU cores in use (`cpu`) or the bytes in use (`heap`), averaged over time and
 * over stores. This makes reports comparable even if they cover different time ranges or numbers of stores.
 */
export type ProfileReport =
  | { readonly isCompared: false; readonly root: StackNode; readonly functions: readonly FunctionTotal[] }
  | { readonly isCompared: true; readonly root: DiffNode; readonly functions: readonly DiffFunction[] }

/** A report, and the merged profile for export. */
export interface ProfileAnalysis {
  readonly report: ProfileReport
  readonly merged: Profile
}

const valueTypes = { cpu: 'cpu', heap: 'inuse_space' } as const

/** Decodes, merges and optionally compares profiles. */
export async function analyzeProfiles({ kind, stores, baseline }: AnalysisRequest): Promise<ProfileAnalysis> {
  const { merged, tree } = await aggregate(kind, stores)
  if (baseline === undefined) {
    return { merged, report: { isCompared: false, root: pruneSmallNodes(tree.root), functions: functionTotals(tree) } }
  }
  const baselineAggregate = await aggregate(kind, baseline)
  return {
    merged,
    report: {
      isCompared: true,
      root: pruneSmallNodes(diffStacks(tree, baselineAggregate.tree)),
      functions: diffFunctions(tree, baselineAggregate.tree),
    },
  }
}

/** Minimum fraction of the profile for a call tree node to be kept. Smaller ones are invisible even at 10x zoom. */
const minFraction = 0.0001

/**
 * Removes the call tree nodes below `minFraction`. Multi-hour profiles have so many that sending them all from the
 * worker to the page would block the UI thread.
 */
function pruneSmallNodes<Node extends StackNode>(root: Node): Node {
  const minTotal = root.total * minFraction
  const visit = (node: StackNode): StackNode => ({
    ...node,
    callees: new Map(
      Array.from(node.callees)
        .filter(([, callee]) => callee.total >= minTotal)
        .map(([key, callee]) => [key, visit(callee)]),
    ),
  })
  return visit(root) as Node
}

async function aggregate(
  kind: AnalysisRequest['kind'],
  stores: readonly StoreProfiles[],
): Promise<{ readonly merged: Profile; readonly tree: StackTree }> {
  const perStore: Profile[] = []
  let divisor = 0
  for (const files of stores) {
    const profiles = await Promise.all(files.map(decodeProfile))
    const merged = mergeProfiles(profiles)
    // Heap profiles are snapshots, so they are averaged rather than summed.
    const snapshotCount = new Set(profiles.map((profile) => timesOf(profile).unixMs)).size
    divisor += kind === 'cpu' ? timesOf(merged).durationMs * 1e6 : snapshotCount
    perStore.push(merged)
  }
  const merged = mergeProfiles(perStore)
  return { merged, tree: stackTree(merged, valueTypes[kind], divisor || 1) }
}

/** A file format for exporting a profile. */
export type ExportFormat = 'pprof' | 'collapsed'

/** Encodes a profile for other tools, as pprof or as collapsed stacks. */
export async function exportProfile(
  merged: Profile,
  kind: AnalysisRequest['kind'],
  format: ExportFormat,
): Promise<Uint8Array> {
  if (format === 'pprof') return encodeProfile(merged)
  return new TextEncoder().encode(collapsedStacks(stackTree(merged, valueTypes[kind])))
}
