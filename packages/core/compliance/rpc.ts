import { sleep } from '../src/clock.ts'
import { ClosedError } from '../src/errors.ts'
import { RpcStatusError, rpcStatus, unary } from '../src/rpc-service.ts'
import { systemClock } from '../src/system-clock.ts'
import {
  captureError,
  deferred,
  echo,
  type RpcComplianceOptions,
  rawMethod,
  textMethod,
  waitForAbort,
  withServer,
} from './rpc-fixture.ts'
import { rpcStreamCompliance } from './rpc-streams.ts'
import type { TestApi } from './test-api.ts'

const reconnectPollMs = 20
const maxReconnectPolls = 1500

/** Compliance suite for `Rpc`. The suite provides its own methods and handlers. */
export function rpcCompliance(t: TestApi, options: RpcComplianceOptions): void {
  const { describe, it, expect } = t
  const echoHandler = unary(echo, (request) => request)

  describe('rpc compliance', () => {
    describe('unary calls', () => {
      it('each get their own response, from synchronous and asynchronous handlers', () => {
        const later = textMethod('Later', 'unary')
        return withServer(
          options,
          [echoHandler, unary(later, async (request) => `later ${request}`)],
          async ({ rpc, address }) => {
            expect(await rpc.unary(address, echo, 'a')).toBe('a')
            const responses = await Promise.all(
              Array.from({ length: 300 }, (_, index) => rpc.unary(address, index % 2 === 0 ? echo : later, `${index}`)),
            )
            expect(responses).toEqual(
              Array.from({ length: 300 }, (_, index) => (index % 2 === 0 ? `${index}` : `later ${index}`)),
            )
          },
        )
      })

      it('pass exactly the metadata that was sent to the handler', () => {
        const whoAmI = textMethod('WhoAmI', 'unary')
        const whoAmIHandler = unary(
          whoAmI,
          (_request, call) => `${call.metadata('who')} ${call.metadata('constructor')}`,
        )
        return withServer(options, [whoAmIHandler], async ({ rpc, address }) => {
          expect(await rpc.unary(address, whoAmI, '-', { metadata: { who: 'me' } })).toBe('me undefined')
          expect(await rpc.unary(address, whoAmI, '-')).toBe('undefined undefined')
        })
      })

      it('fail with the status and message that the handler throws or rejects with', () => {
        const reject = textMethod('Reject', 'unary')
        const rejectLater = textMethod('RejectLater', 'unary')
        const text = 'mismatch cluster id, need 1 but got 2 – größer'
        const methods = [
          unary(reject, () => {
            throw new RpcStatusError(rpcStatus.failedPrecondition, text)
          }),
          unary(rejectLater, async () => {
            throw new RpcStatusError(rpcStatus.resourceExhausted, text)
          }),
        ]
        return withServer(options, methods, async ({ rpc, address }) => {
          const first = await captureError(() => rpc.unary(address, reject, '-'))
          expect(first instanceof RpcStatusError).toBe(true)
          expect(first).toMatchObject({ status: rpcStatus.failedPrecondition, message: text })
          const second = await captureError(() => rpc.unary(address, rejectLater, '-'))
          expect(second instanceof RpcStatusError).toBe(true)
          expect(second).toMatchObject({ status: rpcStatus.resourceExhausted, message: text })
        })
      })

      it('fail with INTERNAL and the error message when the handler throws anything else', () => {
        const bug = textMethod('Bug', 'unary')
        const bugLater = textMethod('BugLater', 'unary')
        const methods = [
          unary(bug, () => {
            throw new TypeError('boom')
          }),
          unary(bugLater, () => Promise.reject(new TypeError('boom later'))),
        ]
        return withServer(options, methods, async ({ rpc, address }) => {
          const first = await captureError(() => rpc.unary(address, bug, '-'))
          expect(first instanceof RpcStatusError).toBe(true)
          expect(first).toMatchObject({ status: rpcStatus.internal, message: 'boom' })
          const second = await captureError(() => rpc.unary(address, bugLater, '-'))
          expect(second).toMatchObject({ status: rpcStatus.internal, message: 'boom later' })
        })
      })

      it('fail with UNIMPLEMENTED for an unknown method, and UNAVAILABLE for an address without a server', () =>
        withServer(options, [echoHandler], async ({ rpc, address, unreachableAddress }) => {
          const missing = textMethod('Missing', 'unary')
          const first = await captureError(() => rpc.unary(address, missing, '-'))
          expect(first).toMatchObject({ status: rpcStatus.unimplemented })
          const second = await captureError(() => rpc.unary(unreachableAddress, echo, '-'))
          expect(second instanceof RpcStatusError).toBe(true)
          expect(second).toMatchObject({ status: rpcStatus.unavailable })
          expect(await rpc.unary(address, echo, 'still there')).toBe('still there')
        }))

      it('time out at their deadline, and notify the handler', () => {
        const never = textMethod('Never', 'unary')
        const notified = deferred<void>()
        const methods = [
          echoHandler,
          unary(never, (_request, call) => {
            waitForAbort(call.signal).then(notified.resolve)
            return new Promise<string>(() => {})
          }),
        ]
        return withServer(options, methods, async ({ rpc, address }) => {
          // This call opens the connection, so that the next one reaches the handler before its deadline.
          await rpc.unary(address, echo, '-')
          const error = await captureError(() => rpc.unary(address, never, '-', { timeoutMs: 100 }))
          expect(error).toMatchObject({ status: rpcStatus.deadlineExceeded })
          await notified.promise
          const expiredError = await captureError(() => rpc.unary(address, echo, '-', { timeoutMs: 0 }))
          expect(expiredError).toMatchObject({ status: rpcStatus.deadlineExceeded })
          expect(await rpc.unary(address, echo, 'in time', { timeoutMs: 60_000 })).toBe('in time')
        })
      })

      it('end with CANCELLED when the caller aborts, and notify the handler', () => {
        const never = textMethod('Never', 'unary')
        const arrived = deferred<void>()
        const notified = deferred<void>()
        const methods = [
          unary(never, (_request, call) => {
            waitForAbort(call.signal).then(notified.resolve)
            arrived.resolve()
            return new Promise<string>(() => {})
          }),
        ]
        return withServer(options, methods, async ({ rpc, address }) => {
          const abort = new AbortController()
          const call = captureError(() => rpc.unary(address, never, '-', { signal: abort.signal }))
          await arrived.promise
          abort.abort()
          expect(await call).toMatchObject({ status: rpcStatus.cancelled })
          await notified.promise
        })
      })

      it('are not sent if already aborted, and ignore an abort after completion', () => {
        let callCount = 0
        const countHandler = unary(echo, (request) => {
          callCount++
          return request
        })
        return withServer(options, [countHandler], async ({ rpc, address }) => {
          const abort = new AbortController()
          expect(await rpc.unary(address, echo, 'before', { signal: abort.signal })).toBe('before')
          abort.abort()
          const error = await captureError(() => rpc.unary(address, echo, 'after', { signal: abort.signal }))
          expect(error).toMatchObject({ status: rpcStatus.cancelled })
          expect(await rpc.unary(address, echo, 'another')).toBe('another')
          expect(callCount).toBe(2)
        })
      })

      it('carry empty and 8 MiB messages unchanged in both directions', () => {
        const mirror = rawMethod('Mirror', 'unary')
        return withServer(options, [unary(mirror, (bytes) => new Uint8Array(bytes))], async ({ rpc, address }) => {
          expect((await rpc.unary(address, mirror, new Uint8Array(0))).length).toBe(0)
          const message = Uint8Array.from({ length: 8 * 1024 ** 2 - 64 }, (_, index) => (index * 31) % 251)
          const response = await rpc.unary(address, mirror, new Uint8Array(message))
          expect(response.length).toBe(message.length)
          expect(response.every((byte, index) => byte === message[index])).toBe(true)
        })
      })
    })

    describe('a server that stops', () => {
      it('fails in-flight calls with UNAVAILABLE, and is reachable again after a restart', () => {
        const never = textMethod('Never', 'unary')
        const arrived = deferred<void>()
        const methods = [
          echoHandler,
          unary(never, () => {
            arrived.resolve()
            return new Promise<string>(() => {})
          }),
        ]
        return withServer(options, methods, async (fixture) => {
          const { rpc, address } = fixture
          const inFlight = captureError(() => rpc.unary(address, never, '-'))
          await arrived.promise
          await fixture.stopServer()
          const error = await inFlight
          expect(error instanceof RpcStatusError).toBe(true)
          expect(error).toMatchObject({ status: rpcStatus.unavailable })
          for (let attempt = 0; attempt < 3; attempt++) {
            const rejected = await captureError(() => rpc.unary(address, echo, '-'))
            expect(rejected).toMatchObject({ status: rpcStatus.unavailable })
          }
          await fixture.startServer()
          // The implementation may back off before it reconnects.
          const clock = systemClock()
          let lastError: unknown
          for (let poll = 0; poll < maxReconnectPolls; poll++) {
            lastError = await captureError(() => rpc.unary(address, echo, '-'))
            if (lastError === undefined) break
            expect(lastError).toMatchObject({ status: rpcStatus.unavailable })
            await sleep(clock, reconnectPollMs)
          }
          expect(lastError).toBe(undefined)
          expect(await rpc.unary(address, echo, 'back')).toBe('back')
        })
      })
    })

    describe('close', () => {
      it('cancels in-flight calls, notifies their handlers, rejects later calls, and is idempotent', () => {
        const never = textMethod('Never', 'unary')
        const arrived = deferred<void>()
        const notified = deferred<void>()
        const methods = [
          echoHandler,
          unary(never, (_request, call) => {
            waitForAbort(call.signal).then(notified.resolve)
            arrived.resolve()
            return new Promise<string>(() => {})
          }),
        ]
        return withServer(options, methods, async ({ rpc, address }) => {
          const inFlight = captureError(() => rpc.unary(address, never, '-'))
          await arrived.promise
          await rpc.close()
          expect(await inFlight).toMatchObject({ status: rpcStatus.cancelled })
          await notified.promise
          expect((await captureError(() => rpc.unary(address, echo, '-'))) instanceof ClosedError).toBe(true)
          await rpc.close()
        })
      })
    })

    rpcStreamCompliance(t, options)
  })
}
