import { createServer } from 'node:net'
import { type Random, randomBelow, systemRandom } from '@stratakv/core'

/**
 * Ports are chosen below the ephemeral range, so that no client socket takes the port of a killed server before it
 * restarts.
 */
const minPort = 20_000
const maxPort = 32_000
const maxAttempts = 200

/** Returns `count` loopback ports that were free when checked. */
export async function freePorts(count: number, random: Random = systemRandom()): Promise<number[]> {
  const ports = new Set<number>()
  for (let attempt = 0; attempt < maxAttempts && ports.size < count; attempt++) {
    const port = minPort + randomBelow(random, maxPort - minPort)
    if (await isFree(port)) ports.add(port)
  }
  if (ports.size < count) throw new Error(`cannot find ${count} free ports in ${minPort}..${maxPort}`)
  return [...ports]
}

/** Like `freePorts`, but the ports are consecutive. */
export async function consecutiveFreePorts(count: number, random: Random = systemRandom()): Promise<number[]> {
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const first = minPort + randomBelow(random, maxPort - minPort - count)
    const ports = Array.from({ length: count }, (_, index) => first + index)
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return ports
  }
  throw new Error(`cannot find ${count} consecutive free ports in ${minPort}..${maxPort}`)
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}
