import type { ConfChange, ConfChangeCodec, ConfChangeSingle, ConfChangeTransition } from '@stratakv/raft'

const noBytes = new Uint8Array(0)

/** Writes the membership changes of tests as JSON. */
export const jsonConfChanges: ConfChangeCodec = {
  encode({ transition, changes }) {
    return new TextEncoder().encode(JSON.stringify({ transition, changes }))
  },
  decode(_type, data) {
    if (data.length === 0) return confChange('auto')
    const { transition, changes } = JSON.parse(new TextDecoder().decode(data)) as Omit<ConfChange, 'context'>
    return confChange(transition, ...changes)
  },
}

function confChange(transition: ConfChangeTransition, ...changes: readonly ConfChangeSingle[]): ConfChange {
  return { transition, changes, context: noBytes }
}

/** A membership change as {@link jsonConfChanges} writes it. */
export function changeData(transition: ConfChangeTransition, ...changes: readonly ConfChangeSingle[]): Uint8Array {
  return jsonConfChanges.encode(confChange(transition, ...changes))
}
