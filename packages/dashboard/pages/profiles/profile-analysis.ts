import {
  type ChangedFunction,
  type ChangedNode,
  changedFunctions,
  changedStacks,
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
  timesOf,
} from '@stratakv/profiler/stacks'

/** The profiles of one store, as it sent them. */
export type StoreProfiles = readonly Uint8Array[]

export interface ProfileQuestion {
  readonly kind: 'cpu' | 'heap'
  /** At least one store with at least one profile. */
  readonly stores: readonly StoreProfiles[]
  /** Absent: nothing is compared. */
  readonly before: readonly StoreProfiles[] | undefined
}

/**
 * Profiles that were added up. Values are those of an average store: how many processors it kept busy (`cpu`), or how many bytes it had
 * (`heap`). So long and short times, or one store and several, can be compared.
 */
export type ProfileAnswer =
  | { readonly isCompared: false; readonly root: StackNode; readonly functions: readonly FunctionTotal[] }
  | { readonly isCompared: true; readonly root: ChangedNode; readonly functions: readonly ChangedFunction[] }

/** An answer, and the profile to be saved as a file. */
export interface ProfileAnalysis {
  readonly answer: ProfileAnswer
  readonly merged: Profile
}

const valueTypes = { cpu: 'cpu', heap: 'inuse_space' } as const

/** Reads profiles, adds them up and compares them. */
export async function analyseProfiles({ kind, stores, before }: ProfileQuestion): Promise<ProfileAnalysis> {
  const { merged, tree } = await addUp(kind, stores)
  if (before === undefined) {
    return { merged, answer: { isCompared: false, root: withoutDust(tree.root), functions: functionTotals(tree) } }
  }
  const earlier = await addUp(kind, before)
  return {
    merged,
    answer: {
      isCompared: true,
      root: withoutDust(changedStacks(tree, earlier.tree)),
      functions: changedFunctions(tree, earlier.tree),
    },
  }
}

/** Calls with a smaller part of the profile are left out. Even at ten times the size, nobody could see them. */
const minPart = 0.0001

/** A tree without its smallest calls. Profiles of hours have very many, and handing them over to the page would hold it up. */
function withoutDust<Node extends StackNode>(root: Node): Node {
  const minTotal = root.total * minPart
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

async function addUp(
  kind: ProfileQuestion['kind'],
  stores: readonly StoreProfiles[],
): Promise<{ readonly merged: Profile; readonly tree: StackTree }> {
  const perStore: Profile[] = []
  let divisor = 0
  for (const files of stores) {
    const profiles = await Promise.all(files.map(decodeProfile))
    const merged = mergeProfiles(profiles)
    // Several heap profiles show several moments, and their sum means nothing: the average does.
    const momentCount = new Set(profiles.map((profile) => timesOf(profile).unixMs)).size
    divisor += kind === 'cpu' ? timesOf(merged).durationMs * 1e6 : momentCount
    perStore.push(merged)
  }
  const merged = mergeProfiles(perStore)
  return { merged, tree: stackTree(merged, valueTypes[kind], divisor || 1) }
}

/** A form in which a profile is saved. */
export type FileForm = 'pprof' | 'collapsed'

/** Writes a profile for other tools: pprof's own form, or a line of text for each stack. */
export async function profileFile(merged: Profile, kind: ProfileQuestion['kind'], form: FileForm): Promise<Uint8Array> {
  if (form === 'pprof') return encodeProfile(merged)
  return new TextEncoder().encode(collapsedStacks(stackTree(merged, valueTypes[kind])))
}
