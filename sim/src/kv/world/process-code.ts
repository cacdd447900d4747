import type { open } from '@stratakv/kv'
import type { Queue } from '@stratakv/kv/queue'

/** What the code of one process sees instead of Node and the operating system. */
export interface Platform {
  readonly process: object
  /** The exports to replace, by module. A source file is named relative to `packages/`. */
  readonly overrides: Readonly<Record<string, object>>
}

export interface ProcessCode {
  readonly open: typeof open
  readonly Queue: typeof Queue
}

/** Evaluates `kv` and the embedded database again, with new module state. `processCodePlugin` supplies the body. */
export function loadProcessCode(_platform: Platform): ProcessCode {
  throw new Error("kv can be simulated only in the simulator's bundle; use a SeedRunner")
}
