import { RpcStatusError, type RpcStream, rpcStatus } from '@stratakv/core'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { FaultInjectingStream, type StreamRules } from '../src/fault-injecting-stream.ts'
import type { CallFaultAction } from '../src/fault-table.ts'
import { FreezeGate } from '../src/freeze-gate.ts'

/** A scripted transport side of a stream. The handler responds to each message `n` with `-n`. */
class Script implements RpcStream<number, number> {
  readonly peer = 'script'
  readonly signal = new AbortController().signal
  readonly sent: (number | 'end' | RpcStatusError)[] = []
  isPaused = false
  deliver: (message: number) => void = () => {}
  halfClose: () => void = () => {}

  metadata(): undefined {}
  onMessage(receive: (message: number) => void): void {
    this.deliver = receive
  }
  onHalfClose(notify: () => void): void {
    this.halfClose = notify
  }
  onDrain(): void {}
  write(message: number): boolean {
    this.sent.push(message)
    return true
  }
  pause(): void {
    this.isPaused = true
  }
  resume(): void {
    this.isPaused = false
  }
  end(): void {
    this.sent.push('end')
  }
  fail(error: RpcStatusError): void {
    this.sent.push(error)
  }
}

function played(...actions: (CallFaultAction | undefined)[]) {
  const clock = simulatedClock()
  const gate = new FreezeGate()
  const script = new Script()
  const rules: StreamRules = {
    pickFault: () => actions.shift(),
    delay: (delayMs) => new Promise((resolve) => clock.after(delayMs, resolve)),
    burn: (burnMs) => void script.sent.push(-burnMs),
    toRpcError: () => new RpcStatusError(rpcStatus.unavailable, 'gone'),
  }
  const stream = new FaultInjectingStream<number, number>(script, { gate, rules })
  stream.onMessage((message) => stream.write(-message))
  stream.onHalfClose(() => stream.end())
  return { clock, gate, script, stream }
}

describe('a FaultInjectingStream', () => {
  it('responds synchronously without faults', () => {
    const { script } = played()
    script.deliver(1)
    script.halfClose()
    expect(script.sent).toEqual([-1, 'end'])
    expect(script.isPaused).toBe(false)
  })

  it('sends nothing while frozen, and everything in order afterwards', async () => {
    const { gate, script, stream } = played()
    gate.freeze()
    script.deliver(1)
    script.deliver(2)
    script.halfClose()
    expect(stream.write(-100)).toBe(false)
    await flushPromises()
    expect([script.sent, script.isPaused]).toEqual([[], true])
    gate.thaw()
    await flushPromises()
    expect(script.sent).toEqual([-100, -1, -2, 'end'])
    expect(script.isPaused).toBe(false)
  })

  it('holds back a response that is written just after freezing', async () => {
    const { gate, script, stream } = played()
    script.deliver(1)
    gate.freeze()
    stream.write(-7)
    stream.end()
    await flushPromises()
    expect(script.sent).toEqual([-1])
    gate.thaw()
    await flushPromises()
    expect(script.sent).toEqual([-1, -7, 'end'])
  })

  it('lets nothing overtake a delayed message', async () => {
    const { clock, script } = played({ ruleId: 1, fault: 'delay', delayMs: 50 })
    script.deliver(1)
    script.deliver(2)
    script.halfClose()
    await clock.advance(49)
    expect([script.sent, script.isPaused]).toEqual([[], true])
    await clock.advance(1)
    expect([script.sent, script.isPaused]).toEqual([[-1, -2, 'end'], false])
  })

  it('burns CPU before delivering a message', () => {
    const { script } = played({ ruleId: 1, fault: 'burn', delayMs: 50 })
    script.deliver(1)
    script.deliver(2)
    expect(script.sent).toEqual([-50, -1, -2])
  })

  it('stops responding after a dropped request or response', async () => {
    for (const fault of ['drop', 'drop-response'] as const) {
      const { script } = played(undefined, { ruleId: 1, fault })
      script.deliver(1)
      script.deliver(2)
      script.deliver(3)
      script.halfClose()
      await flushPromises()
      expect(script.sent, fault).toEqual([-1])
    }
  })

  it('ends with UNAVAILABLE', () => {
    const { script } = played(undefined, { ruleId: 1, fault: 'unavailable' })
    script.deliver(1)
    script.deliver(2)
    script.deliver(3)
    expect(script.sent).toEqual([-1, expect.objectContaining({ status: rpcStatus.unavailable })])
  })

  it('delivers no held messages to a paused handler', async () => {
    const { gate, script, stream } = played()
    gate.freeze()
    script.deliver(1)
    stream.pause()
    gate.thaw()
    await flushPromises()
    expect([script.sent, script.isPaused]).toEqual([[], true])
    stream.resume()
    expect([script.sent, script.isPaused]).toEqual([[-1], false])
  })
})
