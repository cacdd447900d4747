import { ClosedError } from '../src/errors.ts'
import { RpcStatusError, rpcStatus, streaming, unary } from '../src/rpc-service.ts'
import {
  captureError,
  collectResponses,
  deferred,
  echo,
  pump,
  type RpcComplianceOptions,
  rawMethod,
  textMethod,
  waitForAbort,
  withServer,
} from './rpc-fixture.ts'
import type { TestApi } from './test-api.ts'

/** The streaming tests of `rpcCompliance`. */
export function rpcStreamCompliance(t: TestApi, options: RpcComplianceOptions): void {
  const { describe, it, expect } = t
  const chat = textMethod('Chat', 'bidi')
  const echoHandler = streaming(chat, (stream) => {
    stream.onMessage((message) => stream.write(message))
    stream.onHalfClose(() => stream.end())
  })
  const texts = (count: number, prefix = '') => Array.from({ length: count }, (_, index) => `${prefix}${index}`)

  describe('streams', () => {
    it('carry messages in order in both directions, and end after the last', () =>
      withServer(options, [echoHandler], async ({ rpc, address }) => {
        const stream = rpc.stream(address, chat)
        const received = collectResponses(stream)
        pump(
          stream,
          3000,
          (index) => `${index}`,
          () => stream.halfClose(),
        )
        expect(await received.end).toBe(undefined)
        expect(received.messages).toEqual(texts(3000))
        expect(received.endCount()).toBe(1)
        // Method calls on a stream that has ended have no effect.
        expect(stream.write('late')).toBe(true)
        stream.halfClose()
        stream.cancel()
        stream.pause()
        stream.resume()
        expect(received.messages.length).toBe(3000)
      }))

    it('are isolated from each other and from unary calls', () =>
      withServer(options, [echoHandler, unary(echo, (request) => request)], async ({ rpc, address }) => {
        const streams = texts(20).map((name) => {
          const stream = rpc.stream(address, chat)
          const received = collectResponses(stream)
          pump(
            stream,
            100,
            (index) => `${name} ${index}`,
            () => stream.halfClose(),
          )
          return { name, received }
        })
        const responses = await Promise.all(texts(50).map((message) => rpc.unary(address, echo, message)))
        expect(responses).toEqual(texts(50))
        for (const { name, received } of streams) {
          expect(await received.end).toBe(undefined)
          expect(received.messages).toEqual(texts(100, `${name} `))
        }
      }))

    it('never invoke callbacks synchronously', () =>
      withServer(options, [echoHandler], async ({ rpc, address }) => {
        const stream = rpc.stream(address, chat)
        let isInStreamCall = true
        let wasCalledSynchronously = false
        const recordCallback = () => {
          wasCalledSynchronously ||= isInStreamCall
        }
        const end = deferred<void>()
        stream.onMessage(() => {
          recordCallback()
          isInStreamCall = true
          stream.halfClose()
          isInStreamCall = false
        })
        stream.onEnd(() => {
          recordCallback()
          end.resolve()
        })
        stream.onDrain(recordCallback)
        stream.write('a')
        isInStreamCall = false
        await end.promise
        expect(wasCalledSynchronously).toBe(false)
      }))

    it('may be half-closed by the caller while the server keeps writing', () => {
      const countdown = streaming(textMethod('Countdown', 'bidi'), (stream) => {
        let last = ''
        stream.onMessage((message) => {
          last = message
        })
        stream.onHalfClose(() => {
          for (const message of texts(10, last)) stream.write(message)
          stream.end()
        })
      })
      return withServer(options, [countdown], async ({ rpc, address }) => {
        const stream = rpc.stream(address, textMethod('Countdown', 'bidi'))
        const received = collectResponses(stream)
        stream.write('a')
        stream.write('b')
        stream.halfClose()
        expect(await received.end).toBe(undefined)
        expect(received.messages).toEqual(texts(10, 'b'))
      })
    })

    it('may be ended by the server while the caller still writes', () => {
      const first = textMethod('First', 'bidi')
      const firstHandler = streaming(first, (stream) => {
        stream.onMessage((message) => {
          stream.write(message)
          stream.end()
        })
      })
      return withServer(options, [firstHandler], async ({ rpc, address }) => {
        const stream = rpc.stream(address, first)
        const received = collectResponses(stream)
        for (const message of texts(5)) stream.write(message)
        expect(await received.end).toBe(undefined)
        expect(received.messages).toEqual(['0'])
      })
    })

    it('return many responses to one request', () => {
      const count = textMethod('Count', 'server-stream')
      const countHandler = streaming(count, (stream) => {
        stream.onMessage((message) => {
          for (const response of texts(Number(message))) stream.write(response)
          stream.end()
        })
      })
      return withServer(options, [countHandler], async ({ rpc, address }) => {
        for (const responseCount of [0, 1, 200]) {
          const stream = rpc.stream(address, count)
          const received = collectResponses(stream)
          stream.write(`${responseCount}`)
          stream.halfClose()
          expect(await received.end).toBe(undefined)
          expect(received.messages).toEqual(texts(responseCount))
        }
      })
    })

    it('return one response to many requests, or INTERNAL if the handler sends none', () => {
      const join = textMethod('Join', 'client-stream')
      const joinHandler = streaming(join, (stream) => {
        const parts: string[] = []
        stream.onMessage((part) => parts.push(part))
        stream.onHalfClose(() => {
          if (parts.length > 0) stream.write(parts.join('+'))
          stream.end()
        })
      })
      return withServer(options, [joinHandler], async ({ rpc, address }) => {
        const stream = rpc.stream(address, join)
        const received = collectResponses(stream)
        for (const part of ['a', 'b', 'c']) stream.write(part)
        stream.halfClose()
        expect(await received.end).toBe(undefined)
        expect(received.messages).toEqual(['a+b+c'])
        const empty = rpc.stream(address, join)
        const emptyReceived = collectResponses(empty)
        empty.halfClose()
        expect(await emptyReceived.end).toMatchObject({ status: rpcStatus.internal })
        expect(emptyReceived.messages).toEqual([])
      })
    })

    it('fail with the status from the server, after delivering earlier messages', () => {
      const failingHandler = streaming(chat, (stream) => {
        stream.onMessage((message) => {
          stream.write(message)
          if (message === 'fail') stream.fail(new RpcStatusError(rpcStatus.failedPrecondition, 'not bootstrapped'))
          stream.write('dropped')
        })
      })
      return withServer(options, [failingHandler], async ({ rpc, address }) => {
        const stream = rpc.stream(address, chat)
        const received = collectResponses(stream)
        stream.write('fail')
        const error = await received.end
        expect(error instanceof RpcStatusError).toBe(true)
        expect(error).toMatchObject({ status: rpcStatus.failedPrecondition, message: 'not bootstrapped' })
        expect(received.messages).toEqual(['fail'])
        expect(received.endCount()).toBe(1)
      })
    })

    it('fail with INTERNAL when the handler throws, on start or on a message', () => {
      const broken = textMethod('Broken', 'bidi')
      const methods = [
        streaming(broken, () => {
          throw new TypeError('boom')
        }),
        streaming(chat, (stream) => {
          stream.onMessage((message) => {
            if (message === 'bad') throw new TypeError('boom later')
            stream.write(message)
          })
        }),
      ]
      return withServer(options, methods, async ({ rpc, address }) => {
        const first = collectResponses(rpc.stream(address, broken))
        expect(await first.end).toMatchObject({ status: rpcStatus.internal, message: 'boom' })
        const stream = rpc.stream(address, chat)
        const received = collectResponses(stream)
        stream.write('good')
        stream.write('bad')
        expect(await received.end).toMatchObject({ status: rpcStatus.internal, message: 'boom later' })
        expect(received.messages).toEqual(['good'])
      })
    })

    it('fail with UNIMPLEMENTED and UNAVAILABLE as unary calls do', () =>
      withServer(options, [echoHandler], async ({ rpc, address, unreachableAddress }) => {
        const missing = collectResponses(rpc.stream(address, textMethod('Missing', 'bidi')))
        expect(await missing.end).toMatchObject({ status: rpcStatus.unimplemented })
        const dead = rpc.stream(unreachableAddress, chat)
        const received = collectResponses(dead)
        dead.write('a')
        expect(await received.end).toMatchObject({ status: rpcStatus.unavailable })
        expect(received.endCount()).toBe(1)
      }))

    it('carry metadata', () => {
      const metadataHandler = streaming(chat, (stream) => {
        stream.write(`${stream.metadata('who')}`)
        stream.end()
      })
      return withServer(options, [metadataHandler], async ({ rpc, address }) => {
        const received = collectResponses(rpc.stream(address, chat, { metadata: { who: 'me' } }))
        expect(await received.end).toBe(undefined)
        expect(received.messages).toEqual(['me'])
      })
    })

    it('are terminated by cancel, abort and deadline, notify the handler, and deliver nothing afterwards', () => {
      const abortedCases: string[] = []
      let notified = deferred<void>()
      const neverEndingHandler = streaming(chat, (stream) => {
        stream.onMessage((message) => {
          waitForAbort(stream.signal).then(() => {
            abortedCases.push(message)
            notified.resolve()
          })
          stream.write(message)
        })
      })
      return withServer(options, [neverEndingHandler], async ({ rpc, address }) => {
        const abort = new AbortController()
        const cases = [
          {
            name: 'cancel',
            options: {},
            cancel: (stream: { cancel(): void }) => stream.cancel(),
            status: rpcStatus.cancelled,
          },
          {
            name: 'abort',
            options: { signal: abort.signal },
            cancel: () => abort.abort(),
            status: rpcStatus.cancelled,
          },
          { name: 'deadline', options: { timeoutMs: 200 }, cancel: () => {}, status: rpcStatus.deadlineExceeded },
        ]
        for (const testCase of cases) {
          notified = deferred<void>()
          const stream = rpc.stream(address, chat, testCase.options)
          const received = collectResponses(stream, () => testCase.cancel(stream))
          stream.write(testCase.name)
          const error = await received.end
          expect(error instanceof RpcStatusError).toBe(true)
          expect(error).toMatchObject({ status: testCase.status })
          await notified.promise
          expect(received.messages).toEqual([testCase.name])
          expect(received.endCount()).toBe(1)
        }
        expect(abortedCases).toEqual(cases.map(({ name }) => name))
      })
    })

    it('are not started if the signal is already aborted', () => {
      let callCount = 0
      const countHandler = streaming(chat, (stream) => {
        callCount++
        stream.onHalfClose(() => stream.end())
      })
      return withServer(options, [countHandler], async ({ rpc, address }) => {
        const aborted = collectResponses(rpc.stream(address, chat, { signal: AbortSignal.abort() }))
        expect(await aborted.end).toMatchObject({ status: rpcStatus.cancelled })
        const stream = rpc.stream(address, chat)
        const received = collectResponses(stream)
        stream.halfClose()
        expect(await received.end).toBe(undefined)
        expect(callCount).toBe(1)
      })
    })

    it('apply backpressure to a caller when the server does not read', () => {
      const messageCount = 4000
      const bulk = rawMethod('Bulk', 'bidi')
      const resume = textMethod('Resume', 'unary')
      const received: number[] = []
      let resumeStream = () => {}
      const methods = [
        unary(echo, (request) => request),
        unary(resume, (request) => {
          resumeStream()
          return request
        }),
        streaming(bulk, (stream) => {
          stream.pause()
          resumeStream = () => stream.resume()
          stream.onMessage((message) => received.push(messageIndex(message)))
          stream.onHalfClose(() => stream.end())
        }),
      ]
      return withServer(options, methods, async ({ rpc, address }) => {
        const stream = rpc.stream(address, bulk)
        const call = collectResponses(stream)
        const progress = pump(stream, messageCount, numberedMessage, () => stream.halfClose())
        // These round trips give the stream time to transfer all the messages it can.
        for (let trip = 0; trip < 50; trip++) await rpc.unary(address, echo, '-')
        expect(received.length).toBe(0)
        expect(progress.written() < messageCount).toBe(true)
        await rpc.unary(address, resume, '-')
        expect(await call.end).toBe(undefined)
        expect(received).toEqual(Array.from({ length: messageCount }, (_, index) => index))
      })
    })

    it('apply backpressure to a server when the caller does not read, and end only after everything is read', () => {
      const messageCount = 4000
      const bulk = rawMethod('Bulk', 'server-stream')
      let written = () => 0
      const methods = [
        unary(echo, (request) => request),
        streaming(bulk, (stream) => {
          stream.onMessage(() => {
            written = pump(stream, messageCount, numberedMessage, () => stream.end()).written
          })
        }),
      ]
      return withServer(options, methods, async ({ rpc, address }) => {
        const stream = rpc.stream(address, bulk)
        const received = collectResponses(stream)
        stream.pause()
        stream.write(new Uint8Array(1))
        stream.halfClose()
        for (let trip = 0; trip < 50; trip++) await rpc.unary(address, echo, '-')
        expect(received.messages.length).toBe(0)
        expect(written() > 0).toBe(true)
        expect(written() < messageCount).toBe(true)
        stream.resume()
        expect(await received.end).toBe(undefined)
        expect(received.messages.map(messageIndex)).toEqual(Array.from({ length: messageCount }, (_, index) => index))
      })
    })

    it('fail with UNAVAILABLE when the server stops, and notify their handlers', () => {
      const notified = deferred<void>()
      const neverEndingHandler = streaming(chat, (stream) => {
        waitForAbort(stream.signal).then(notified.resolve)
        stream.onMessage((message) => stream.write(message))
      })
      return withServer(options, [neverEndingHandler], async (fixture) => {
        const stream = fixture.rpc.stream(fixture.address, chat)
        const arrived = deferred<void>()
        const received = collectResponses(stream, () => arrived.resolve())
        stream.write('a')
        await arrived.promise
        await fixture.stopServer()
        expect(await received.end).toMatchObject({ status: rpcStatus.unavailable })
        expect(received.endCount()).toBe(1)
        await notified.promise
      })
    })

    it('end with CANCELLED on close, after which no stream can be started', () =>
      withServer(options, [echoHandler], async ({ rpc, address }) => {
        const stream = rpc.stream(address, chat)
        const arrived = deferred<void>()
        const received = collectResponses(stream, () => arrived.resolve())
        stream.write('a')
        await arrived.promise
        await rpc.close()
        expect(await received.end).toMatchObject({ status: rpcStatus.cancelled })
        expect((await captureError(async () => void rpc.stream(address, chat))) instanceof ClosedError).toBe(true)
      }))
  })
}

const bulkBytes = 8 * 1024

function numberedMessage(index: number): Uint8Array {
  const message = new Uint8Array(bulkBytes)
  new DataView(message.buffer).setUint32(0, index)
  return message
}

function messageIndex(message: Uint8Array): number {
  return new DataView(message.buffer, message.byteOffset, message.length).getUint32(0)
}
