// A child process that runs one node trial from a cold start and prints the result as JSON. It also measures how long
// its imports take.
const importStartedAt = performance.now()
const [{ systemClock }, { runNodeTrial }] = await Promise.all([import('@stratakv/core'), import('./node-trial.ts')])
const loadedMs = performance.now() - importStartedAt
console.log(JSON.stringify({ loadedMs, ...(await runNodeTrial(systemClock())) }))

export {}
