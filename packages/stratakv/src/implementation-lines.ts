import type { Implementation, StorageNode } from '@stratakv/server'

export type Implementations = StorageNode['implementations']

export function formatImplementation({ name, fallbackReason }: Implementation): string {
  return fallbackReason === undefined ? name : `${name} (${fallbackReason})`
}

/** The lines of a banner that say what the stores run on. */
export function formatImplementations(stores: readonly { readonly implementations: Implementations }[]): string {
  const line = (label: string, component: keyof Implementations) => {
    const distinct = new Set(stores.map(({ implementations }) => formatImplementation(implementations[component])))
    return `  ${label.padEnd(18)} ${[...distinct].join(', ') || 'none'}`
  }
  return [line('engine', 'engine'), line('file I/O', 'fileIo'), line('kernels', 'kernels')].join('\n')
}
