import type { WorkerProgram } from './protocol.ts'

/** Runs the sources. The build replaces this module with a self-contained script (see bundle.mjs), so import it dynamically. */
export const workerProgram: WorkerProgram = {
  script: `import(${JSON.stringify(new URL('./worker-main.ts', import.meta.url))})`,
  execArgv: process.execArgv,
}
