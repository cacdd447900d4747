import { getHeapStatistics } from 'node:v8'
import type { LoopLoad } from './loop-load.ts'
import { readMemoryUsage } from './memory/memory-usage.ts'

/** A snapshot of process activity, formatted by {@link formatActivity}. */
export interface Activity {
  /**
   * The type names of the resources that keep the process alive, such as sockets, timers and requests. A name appears
   * once per instance.
   */
  readonly resources: readonly string[]
  /** Memory statistics in bytes. */
  readonly memory: Readonly<Record<string, number>>
  /** Omitted if not measured. */
  readonly load?: LoopLoad | undefined
  /** Text supplied by the profiled application, such as its queue lengths. */
  readonly service?: string | undefined
}

/** Reads the active resources and memory statistics of the process. Takes less than a millisecond. */
export function readActivity(): Pick<Activity, 'resources' | 'memory'> {
  const { used_heap_size, heap_size_limit, malloced_memory } = getHeapStatistics()
  const { rss, external, arrayBuffers } = readMemoryUsage()
  return {
    resources: process.getActiveResourcesInfo(),
    memory: { rss, used_heap_size, heap_size_limit, malloced_memory, external, arrayBuffers },
  }
}

/** Formats the activity as text, with a name and a number on each line. */
export function formatActivity({ resources, memory, load, service }: Activity): string {
  const counts = new Map<string, number>()
  for (const name of resources) counts.set(name, (counts.get(name) ?? 0) + 1)
  const section = (title: string, rows: readonly (readonly [string, number | string])[]) =>
    `${title}\n${rows.map(([name, value]) => `  ${name} ${value}\n`).join('')}`
  const byCount = [...counts].sort((left, right) => right[1] - left[1])
  return [
    section('open requests, sockets and timers', byCount),
    section('memory, bytes', Object.entries(memory)),
    load && section('event loop', Object.entries(load)),
    service,
  ]
    .filter((text) => text !== undefined)
    .join('\n')
}
