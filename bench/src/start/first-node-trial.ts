// A child process that runs one node trial from a cold start and prints it as JSON. It first times its own imports.
const loadingAt = performance.now()
const [{ systemClock }, { runNodeTrial }] = await Promise.all([import('@stratakv/core'), import('./node-trial.ts')])
const loadedMs = performance.now() - loadingAt
console.log(JSON.stringify({ loadedMs, ...(await runNodeTrial(systemClock())) }))

export {}
