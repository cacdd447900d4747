import type { RpcStream } from '@stratakv/core'
import { expect, it } from 'vitest'
import { guardStream } from '../src/guarded-stream.ts'

it("pauses a stream whose client does not read the guard's responses, for as long as the handler does too", () => {
  const client = { isPaused: false, send: (_: unknown) => {}, drain: () => {} }
  const stream = {
    onMessage: (receive) => Object.assign(client, { send: receive }),
    onDrain: (notify) => Object.assign(client, { drain: notify }),
    write: () => false,
    pause: () => Object.assign(client, { isPaused: true }),
    resume: () => Object.assign(client, { isPaused: false }),
  } satisfies Partial<RpcStream<unknown, unknown>> as unknown as RpcStream<unknown, unknown>
  const handler = guardStream(stream, {
    receive: (_, respond) => respond('denied'),
    metadata: () => undefined,
    send: (message) => message,
  })
  handler.onMessage(() => {})
  const steps = [
    () => client.send('request'),
    () => handler.resume(),
    () => client.drain(),
    () => client.send('request'),
    () => handler.pause(),
    () => client.drain(),
    () => handler.resume(),
  ]
  const states = steps.map((step) => {
    step()
    return client.isPaused
  })
  expect(states).toEqual([true, true, false, true, true, true, false])
})
