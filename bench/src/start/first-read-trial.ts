// The child process of `firstReadTrial`. It imports `@stratakv/kv`, opens the location in its argument and reads a key, as
// an application does. It prints what it read and how long that took as JSON, and writes the key for the next trial.
const [startedAt, cpuAtStart] = [performance.now(), process.cpuUsage()]
const { open } = await import('@stratakv/kv')
const db = await open(process.argv[2]!)
const value = await db.get(['visited'])
const [elapsedMs, { user, system }] = [performance.now() - startedAt, process.cpuUsage(cpuAtStart)]
await db.set(['visited'], true)
await db.close()
console.log(JSON.stringify({ elapsedMs, cpuMs: (user + system) / 1000, isFound: value === true }))

export {}
