import type { StoreStatus } from '@stratakv/client/internal/cluster-status'

/** A failure domain, such as a zone, with its subdomains, such as racks. */
export interface TopologyNode {
  /** The label and its value, such as `zone a`. Empty for the whole cluster. */
  readonly name: string
  readonly children: readonly TopologyNode[]
  /** Stores that belong to none of the children. */
  readonly stores: readonly StoreStatus[]
}

/** Groups stores into a tree by their location labels, broadest first, such as `zone`, `rack`, `host`. */
export function buildTopology(stores: readonly StoreStatus[], labels: readonly string[], name = ''): TopologyNode {
  const [label, ...rest] = labels
  if (label === undefined) return { name, children: [], stores }
  const byValue = new Map<string, StoreStatus[]>()
  for (const store of stores) {
    const value = store.labels[label]
    if (value !== undefined) byValue.set(value, [...(byValue.get(value) ?? []), store])
  }
  const children = [...byValue].sort(([left], [right]) => (left < right ? -1 : 1))
  return {
    name,
    children: children.map(([value, childStores]) => buildTopology(childStores, rest, `${label} ${value}`)),
    stores: stores.filter((store) => store.labels[label] === undefined),
  }
}
