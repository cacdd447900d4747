// @module-tag slow
import { type ChildProcess, fork } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'

/** The port is below the ephemeral range, so that no outgoing connection takes it while its process is down. */
async function freePort(fromPort: number): Promise<number> {
  const port = fromPort + randomInt(1000)
  const server = createServer().listen(port, '127.0.0.1')
  const isFree = await once(server, 'listening').then(
    () => true,
    () => false,
  )
  await new Promise((resolve) => server.close(resolve))
  return isFree ? port : freePort(fromPort)
}

it('loses no increment and serves no stale read while each process in turn, and then all, are killed', async () => {
  const ids = [1, 2, 3]
  const directory = await mkdtemp(join(tmpdir(), 'replicated-counter-'))
  const ports = await Promise.all(ids.map((id) => freePort(10_000 + 1000 * id)))
  const children = new Map<number, ChildProcess>()
  const start = (id: number) =>
    children.set(
      id,
      fork(join(import.meta.dirname, '../src/main.ts'), [id, join(directory, `${id}`), ...ports].map(String)),
    )
  const kill = async (id: number) => children.get(id)!.kill('SIGKILL') && once(children.get(id)!, 'exit')
  onTestFinished(async () => {
    await Promise.all(ids.map(kill))
    await rm(directory, { recursive: true })
  })

  let attemptCount = 0
  const request = (id: number, method: 'GET' | 'POST') =>
    vi.waitFor(async () => {
      if (method === 'POST') attemptCount++
      const response = await fetch(`http://127.0.0.1:${ports[id - 1]}`, { method })
      const text = await response.text()
      expect(response.status, text).toBe(200)
      return Number(text)
    }, 300_000)

  let acknowledged = 0
  for (const id of ids) start(id)
  for (const victim of ids) {
    await request(victim, 'GET')
    await kill(victim)
    const [writer, reader] = ids.filter((id) => id !== victim) as [number, number]
    await request(writer, 'GET')
    // More than the leader's log keeps, so the victim needs a snapshot.
    for (let round = 0; round < 50; round++) {
      const count = await request(writer, 'POST')
      expect(count).toBeGreaterThan(acknowledged)
      acknowledged = count
      expect(await request(reader, 'GET')).toBeGreaterThanOrEqual(acknowledged)
    }
    start(victim)
    expect(await request(victim, 'GET')).toBeGreaterThanOrEqual(acknowledged)
  }

  await Promise.all(ids.map(kill))
  for (const id of ids) start(id)
  const counts = await Promise.all(ids.map((id) => request(id, 'GET')))
  expect(Math.min(...counts)).toBeGreaterThanOrEqual(acknowledged)
  expect(Math.max(...counts)).toBeLessThanOrEqual(attemptCount)
})
