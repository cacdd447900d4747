import type { MethodDefinition } from '@stratakv/core'
import { emptyMessage } from '../store-generation.ts'

/** A StrataKV-specific RPC that runs a GC round at PD's safe point, and responds at its end. Its messages are empty. */
export const collectGarbageMethod: MethodDefinition<object, object> = {
  path: '/stratakv.Stores/CollectGarbage',
  kind: 'unary',
  request: emptyMessage,
  response: emptyMessage,
}

/** Likewise, but it compacts the Raft log and the ranges in which keys have been deleted. */
export const reclaimSpaceMethod: MethodDefinition<object, object> = {
  ...collectGarbageMethod,
  path: '/stratakv.Stores/ReclaimSpace',
}
