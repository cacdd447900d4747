import { Worker } from 'node:worker_threads'
import { systemClock, unary } from '@stratakv/core'
import { startRpcServer } from '@stratakv/grpc'
import { describe, expect, it } from 'vitest'
import { CallScheduler } from '../src/call-scheduler.ts'

describe('CallScheduler', () => {
  /** Runs what is scheduled, once. */
  function scheduler() {
    const scheduled: (() => void)[] = []
    const subject = new CallScheduler((run) => scheduled.push(run))
    const runIteration = () => {
      for (const run of scheduled.splice(0)) run()
    }
    return { subject, scheduled, runIteration }
  }

  it('runs a limited number of calls immediately and the rest in order in later iterations', () => {
    const { subject, scheduled, runIteration } = scheduler()
    const ran: number[] = []
    for (let call = 0; call < 150; call++) subject.add({ isActive: true, run: () => ran.push(call) })
    expect(ran.length).toBe(64)
    runIteration()
    expect(ran.length).toBe(128)
    subject.add({ isActive: true, run: () => ran.push(150) })
    runIteration()
    expect(ran).toEqual(Array.from({ length: 151 }, (_, call) => call))
    runIteration()
    expect(scheduled.length).toBe(0)
  })

  it('does not run calls that were canceled while queued', () => {
    const { subject, runIteration } = scheduler()
    const ran: number[] = []
    let isActive = true
    for (let call = 0; call < 1000; call++) {
      subject.add({
        get isActive() {
          return isActive
        },
        run: () => ran.push(call),
      })
    }
    isActive = false
    subject.add({ isActive: true, run: () => ran.push(1000) })
    runIteration()
    expect(ran.slice(64)).toEqual([1000])
  })
})

/** Sends many calls while the server is blocked, cancels them when the first one runs, and then sends a final call. */
const impatientClient = `
const { connect } = require('node:http2')
const { workerData: { port, state } } = require('node:worker_threads')
const session = connect('http://127.0.0.1:' + port)
const call = (name) => {
  const stream = session.request({ ':method': 'POST', ':path': '/test.Scheduler/' + name, 'content-type': 'application/grpc' })
  stream.on('error', () => {})
  stream.end(Buffer.alloc(5))
  return stream
}
const sent = (stream) => new Promise((resolve) => stream.on('finish', resolve))
const reached = async (expected) => {
  while (Atomics.load(state, 0) !== expected) await new Promise(setImmediate)
}
const letServerGoOn = (next) => {
  Atomics.store(state, 0, next)
  Atomics.notify(state, 0)
}
session.once('remoteSettings', async () => {
  call('Stop')
  await reached(1)
  const calls = Array.from({ length: 500 }, () => call('Count'))
  await Promise.all(calls.map(sent))
  letServerGoOn(2)
  await reached(3)
  for (const stream of calls) stream.close(8)
  const last = call('Last')
  last.on('end', () => session.destroy())
  last.resume()
  await sent(last)
  letServerGoOn(4)
})
`

describe('a server that falls behind', () => {
  it('skips calls that their clients have canceled', async () => {
    const state = new Int32Array(new SharedArrayBuffer(4))
    const standStill = (at: number) => {
      Atomics.store(state, 0, at)
      Atomics.wait(state, 0, at)
    }
    const nothing = { encode: () => new Uint8Array(), decode: () => undefined }
    const bind = (name: string, handle: () => void) =>
      unary({ path: `/test.Scheduler/${name}`, kind: 'unary', request: nothing, response: nothing }, handle)
    let count = 0
    const server = await startRpcServer(
      {
        clock: systemClock(),
        methods: [
          bind('Stop', () => standStill(1)),
          bind('Count', () => {
            if (++count === 1) standStill(3)
          }),
          bind('Last', () => {}),
        ],
        onUnexpectedError: (_path, error) => expect.unreachable(String(error)),
      },
      { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024, maxConcurrentStreams: 1000 },
    )
    const client = new Worker(impatientClient, { eval: true, workerData: { port: server.port, state } })
    await new Promise((resolve) => client.once('exit', resolve))
    await server.close(0)
    // 64 calls run for each of the few chunks in which they arrive.
    expect(count).toBeLessThan(300)
  })
})
