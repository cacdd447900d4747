import type { ConfChange, ConfChangeCodec, ConfChangeSingle, ConfChangeType } from '@stratakv/raft'
import { ScenarioCommandError } from './arguments.ts'

const emptyConfChange: ConfChange = { transition: 'auto', changes: [], context: new Uint8Array(0) }

/**
 * JSON codec for the conf changes in scenario entries. Only the scenario runner reads these entries, so the encoding
 * need not match etcd's.
 */
export const scenarioConfChanges: ConfChangeCodec = {
  encode({ transition, changes, context }: ConfChange): Uint8Array {
    return new TextEncoder().encode(JSON.stringify({ transition, changes, context: [...context] }))
  },
  decode(_type, data): ConfChange {
    if (data.length === 0) return emptyConfChange
    const { transition, changes, context } = JSON.parse(new TextDecoder().decode(data)) as {
      transition: ConfChange['transition']
      changes: ConfChangeSingle[]
      context: number[]
    }
    return { transition, changes, context: Uint8Array.from(context) }
  },
}

const changeTypesByPrefix: Readonly<Record<string, ConfChangeType>> = {
  v: 'add-node',
  l: 'add-learner-node',
  r: 'remove-node',
  u: 'update-node',
}

/** Parses whitespace-separated conf changes such as `v1 l2 r3`. The text may span several lines or be empty. */
export function parseChanges(text: string): ConfChangeSingle[] {
  return text
    .split(/\s+/)
    .filter((token) => token !== '')
    .map((token) => {
      const type = changeTypesByPrefix[token[0]!]
      if (type === undefined || !/^.\d+$/.test(token)) throw new ScenarioCommandError(`invalid conf change: ${token}`)
      return { type, nodeId: Number(token.slice(1)) }
    })
}
