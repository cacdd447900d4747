import { createRequire } from 'node:module'

/** The state of glibc's allocator, summed over its arenas. */
export interface MallocStats {
  readonly usedBytes: number
  /** Memory that the allocator keeps for later allocations. It may have returned some of the pages to the kernel. */
  readonly freeBytes: number
  /** Reading the statistics takes about 0.15 µs for each free chunk. */
  readonly freeChunkCount: number
}

/** Koffi's binary is used without the package `koffi`, whose install script makes `pnpm add` fail. */
interface Koffi {
  struct(fields: Record<string, string>): object
  load(library: string): { func<Result>(name: string, result: object, parameters: []): () => Result }
}

/** The fields of `struct mallinfo2`, in order. See mallinfo(3). */
const fields = [
  'arena',
  'ordblks',
  'smblks',
  'hblks',
  'hblkhd',
  'usmblks',
  'fsmblks',
  'uordblks',
  'fordblks',
  'keepcost',
] as const

/**
 * Returns a function that calls `mallinfo2`, for which Node has no API. Returns `undefined` without glibc 2.33 or
 * later, or without Koffi's optional binary. Loading that takes about 10 ms.
 */
export function openMallocStats(): (() => MallocStats) | undefined {
  if (process.platform !== 'linux') return undefined
  let mallinfo: () => Record<(typeof fields)[number], number>
  try {
    // A bundle in CommonJS format has `__filename` instead of `import.meta`.
    const koffi: Koffi = createRequire(import.meta.url ?? __filename)(`@koromix/koffi-linux-${process.arch}`)
    const result = koffi.struct(Object.fromEntries(fields.map((name) => [name, 'size_t'])))
    mallinfo = koffi.load('libc.so.6').func('mallinfo2', result, [])
  } catch {
    return undefined
  }
  return () => {
    const { uordblks, hblkhd, fordblks, ordblks, smblks } = mallinfo()
    return { usedBytes: uordblks + hblkhd, freeBytes: fordblks, freeChunkCount: ordblks + smblks }
  }
}
