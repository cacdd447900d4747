import type { Codec } from '@stratakv/kv'
import type { Machine } from '../world/machine.ts'

/** A request of the application, with an asynchronous context of its own. */
export interface Request {
  readonly id: number
  /** Reports a violation unless it is called in the context of this request. */
  checkContext(subject: string): void
  /** Returns a JSON codec that only this request may call. */
  codec<Value>(): Codec<Value>
}

export function inRequest<T>(machine: Machine, run: (request: Request) => T): T {
  const id = machine.nextId()
  const checkContext = (subject: string) => {
    const actual = machine.requestId.getStore()
    if (actual !== id) machine.reportViolation(`${subject} of request ${id} ran in the context of ${actual ?? 'none'}`)
  }

  const codec = <Value>(): Codec<Value> => ({
    encode(value) {
      checkContext('the encoder')
      return Buffer.from(JSON.stringify(value))
    },
    decode(bytes) {
      checkContext('the decoder')
      return JSON.parse(Buffer.from(bytes).toString())
    },
  })
  return machine.requestId.run(id, run, { id, checkContext, codec })
}
