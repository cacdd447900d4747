let lastUsage: NodeJS.MemoryUsage = { rss: 0, heapTotal: 0, heapUsed: 0, external: 0, arrayBuffers: 0 }

/** Like `process.memoryUsage`, which opens a file. If no descriptor is free, it returns the previous result. */
export function readMemoryUsage(): NodeJS.MemoryUsage {
  try {
    lastUsage = process.memoryUsage()
  } catch {
    // The callers are timers, where an error would end the process.
  }
  return lastUsage
}
