import * as eraftpb from '@stratakv/proto/eraftpb'
import type { ConfChange, ConfChangeCodec, ConfChangeSingle, ConfChangeTransition } from '../conf-change.ts'
import { raftCodecError } from './codec-error.ts'

const transitions: readonly ConfChangeTransition[] = ['auto', 'implicit', 'explicit']
const types = ['add-node', 'remove-node', 'add-learner-node'] as const

/**
 * Encodes membership changes as eraftpb.ConfChangeV2, and also decodes eraftpb.ConfChange. Neither supports
 * `update-node`.
 */
export const eraftConfChangeCodec: ConfChangeCodec = {
  encode({ transition, changes, context }: ConfChange): Uint8Array {
    return eraftpb.ConfChangeV2.encode(
      eraftpb.ConfChangeV2.create({
        transition: transitions.indexOf(transition) as eraftpb.ConfChangeTransition,
        changes: changes.map(({ type, nodeId }) => {
          const changeType = (types as readonly string[]).indexOf(type)
          if (changeType < 0) throw raftCodecError(`unsupported conf change type ${type}`)
          return eraftpb.ConfChangeSingle.create({ changeType: changeType as eraftpb.ConfChangeType, nodeId })
        }),
        context,
      }),
    )
  },
  decode(type, data): ConfChange {
    if (type === 'conf-change') {
      const { changeType, nodeId, context } = decodeOrThrow(eraftpb.ConfChange, data)
      return { transition: 'auto', changes: [toConfChangeSingle(changeType, nodeId)], context }
    }
    const { transition: number, changes, context } = decodeOrThrow(eraftpb.ConfChangeV2, data)
    const transition = transitions[number]
    if (transition === undefined) throw raftCodecError(`unknown conf change transition ${number}`)
    return {
      transition,
      changes: changes.map(({ changeType, nodeId }) => toConfChangeSingle(changeType, nodeId)),
      context,
    }
  },
}

function decodeOrThrow<T>(definition: { decode(bytes: Uint8Array): T }, data: Uint8Array): T {
  try {
    return definition.decode(data)
  } catch (cause) {
    throw raftCodecError(`conf change: ${(cause as Error).message}`, { cause })
  }
}

function toConfChangeSingle(changeType: number, nodeId: number): ConfChangeSingle {
  const type = types[changeType]
  if (type === undefined) throw raftCodecError(`unknown conf change type ${changeType}`)
  return { type, nodeId }
}
