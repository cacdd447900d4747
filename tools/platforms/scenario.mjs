// node scenario.mjs README [OWNER [OTHER]]: runs the README's example, a reopen, a second process and a takeover, and prints the engine.
// OWNER and OTHER are the commands that start Node, as JSON arrays. It runs on any system, in a built clone or copied into a project.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

const [readme, ...commands] = process.argv.slice(2)
const [ownerNode = [process.execPath], otherNode = ownerNode] = commands.map((command) => JSON.parse(command))
const cwd = await mkdtemp(join(import.meta.dirname, 'scenario-'))
const children = []

/** Counts each line of its input in a transaction. The padding is long enough for the SIMD checksum. */
const counter = `
  import { createInterface } from 'node:readline'
  import { open } from '@stratakv/kv'
  const db = await open('./data')
  console.log((await db.get(['users', 42])).name)
  for await (const _ of createInterface(process.stdin)) {
    await db.transaction(async (tx) => {
      tx.set(['count'], ((await tx.get(['count'])) ?? 0) + 1)
      tx.set(['padding'], Array.from({ length: 100 }, Math.random))
    })
    console.log(await db.get(['count']))
  }
  await db.close()
  // With pnpm, this import goes through a symbolic link.
  await import('@stratakv/server')
`

function start([command, ...args], program) {
  const child = spawn(command, [...args, program], { cwd, stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const closed = once(child, 'close')
  const handle = {
    readLine: async () => (await lines.next()).value ?? assert.fail(`${program} ended with ${await closed}`),
    async count() {
      child.stdin.write('\n')
      return Number(await handle.readLine())
    },
    async finish() {
      child.stdin.end()
      assert.deepEqual(await closed, [0, null])
    },
    kill() {
      child.kill('SIGKILL')
      return closed
    },
  }
  children.push(handle)
  return handle
}

const readData = (name) => readFile(join(cwd, 'data', name), 'utf8')

try {
  await writeFile(join(cwd, 'example.mjs'), /^```[jt]s\n([\s\S]*?)^```$/m.exec(await readFile(readme, 'utf8'))[1])
  await writeFile(join(cwd, 'counter.mjs'), counter)
  const example = start(ownerNode, 'example.mjs')
  assert.match(await example.readLine(), /users.*42.*Ada/)
  await example.finish()

  const owner = start(ownerNode, 'counter.mjs')
  assert.equal(await owner.readLine(), 'Ada')
  assert.equal(await owner.count(), 1)
  const holder = await readData('LOCK')

  const other = start(otherNode, 'counter.mjs')
  assert.equal(await other.readLine(), 'Ada')
  assert.equal(await other.count(), 2)
  assert.equal(await owner.count(), 3)
  assert.equal(await readData('LOCK'), holder)

  await owner.kill()
  assert.equal(await other.count(), 4)
  assert.notEqual(await readData('LOCK'), holder)
  await other.finish()
  console.log(`engine: ${JSON.parse(await readData('STRATAKV')).engine}`)
} finally {
  await Promise.all(children.map((child) => child.kill()))
  await rm(cwd, { recursive: true, maxRetries: 5 })
}
