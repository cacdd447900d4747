// The child process of `firstNodeTrial`. With nothing warmed up, it imports the packages, opens an in-memory node,
// serves a put and a get, and closes the node. It prints the timings, including that of the imports, as JSON.
const importStartedAt = performance.now()
const [{ systemClock }, { runNodeTrial }] = await Promise.all([import('@stratakv/core'), import('./node-trial.ts')])
const loadedMs = performance.now() - importStartedAt
console.log(JSON.stringify({ loadedMs, ...(await runNodeTrial(systemClock())) }))

export {}
