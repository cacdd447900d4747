import type { Clock, RpcCall, Timer } from '@stratakv/core'

type Sender = Pick<RpcCall, 'identity' | 'peer'>
type Fields = Readonly<Record<string, unknown>>

const windowMs = 60_000
/** The number of different denials that are logged per identity and window. */
const maxDenialKinds = 20
/** A client chooses a part of some texts, such as a path. */
const maxTextLength = 300

export interface AuditLogDeps {
  readonly clock: Clock
  readonly write: (entry: Fields) => void
}

/**
 * Records denials, administrative operations and changes of the policy. An identity's repeated denials are counted and
 * not listed, so a flood cannot push the other entries out of the rotated files.
 */
export class AuditLog {
  readonly #deps: AuditLogDeps
  /** The denials of the current window. Only the CA can add identities. */
  readonly #denials = new Map<string | undefined, { readonly kinds: Set<string>; omittedCount: number }>()
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: AuditLogDeps) {
    this.#deps = deps
  }

  denial(sender: Sender, operation: string, reason: string, isEnforced: boolean): void {
    if (this.#isClosed) return
    const denials = this.#denials.get(sender.identity) ?? { kinds: new Set(), omittedCount: 0 }
    this.#denials.set(sender.identity, denials)
    this.#timer ??= this.#deps.clock.after(windowMs, () => this.#endWindow())
    const kind = `${isEnforced} ${operation.slice(0, maxTextLength)} ${reason}`
    if (denials.kinds.size >= maxDenialKinds || denials.kinds.has(kind)) {
      denials.omittedCount++
      return
    }
    denials.kinds.add(kind)
    this.#request(isEnforced ? 'denied' : 'would-deny', sender, operation, { reason })
  }

  /** Call it before the operation runs, so that one that hangs or fails is logged too. */
  operation(sender: Sender, operation: string, detail: string): void {
    this.#request('operation', sender, operation, detail === '' ? {} : { detail })
  }

  /** Records a change that this node has applied. */
  change(fields: Fields): void {
    this.#write({ event: 'policy', ...fields })
  }

  close(): void {
    this.#endWindow()
    this.#isClosed = true
  }

  #request(event: string, { identity, peer }: Sender, operation: string, fields: Fields): void {
    this.#write({
      event,
      identity: identity ?? null,
      address: peer,
      operation: operation.slice(0, maxTextLength),
      ...fields,
    })
  }

  #endWindow(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const [identity = null, { omittedCount: count }] of this.#denials)
      if (count > 0) this.#write({ event: 'more-denials', identity, count })
    this.#denials.clear()
  }

  #write(fields: Fields): void {
    if (!this.#isClosed) this.#deps.write({ time: new Date(this.#deps.clock.unixMs()).toISOString(), ...fields })
  }
}
