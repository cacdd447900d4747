import { maxKeyspaceId } from '@stratakv/api-v2'
import { isNonNegativeInteger } from './persisted-values.ts'

/**
 * Clients check the state when they connect, and use only enabled keyspaces. An archived keyspace is waiting for its
 * data to be deleted; the data of a tombstone keyspace has been deleted.
 */
export type KeyspaceState = 'enabled' | 'disabled' | 'archived' | 'tombstone'

const keyspaceStates: readonly KeyspaceState[] = ['enabled', 'disabled', 'archived', 'tombstone']

/** Settings of a keyspace for clients and tools. */
export type KeyspaceConfig = Readonly<Record<string, string>>

/** A named key prefix that isolates one application's data in API V2. */
export interface Keyspace {
  /** Below 2^24. */
  readonly id: number
  readonly name: string
  readonly state: KeyspaceState
  /** Unix seconds. */
  readonly createdAt: number
  readonly stateChangedAt: number
  readonly config: KeyspaceConfig
}

/** Returns `undefined` for an unknown state. */
export function parseKeyspaceState(text: string): KeyspaceState | undefined {
  return keyspaceStates.find((state) => state === text.toLowerCase())
}

/** Decodes a persisted keyspace. @throws TypeError */
export function decodeKeyspace(json: Keyspace): Keyspace {
  const isValid =
    [json.id, json.createdAt, json.stateChangedAt].every(isNonNegativeInteger) &&
    json.id <= maxKeyspaceId &&
    typeof json.name === 'string' &&
    keyspaceStates.includes(json.state) &&
    typeof json.config === 'object' &&
    Object.values(json.config ?? {}).every((value) => typeof value === 'string')
  if (!isValid) throw new TypeError('not a valid keyspace record')
  return json
}
