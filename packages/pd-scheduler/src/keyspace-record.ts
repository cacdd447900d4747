import { maxKeyspaceId } from './keyspace-borders.ts'
import { isCount } from './persisted-values.ts'

/**
 * Clients use only enabled keyspaces, and look at the state when they connect. An archived keyspace waits for its data to be deleted. That of
 * a tombstone is gone.
 */
export type KeyspaceState = 'enabled' | 'disabled' | 'archived' | 'tombstone'

const keyspaceStates: readonly KeyspaceState[] = ['enabled', 'disabled', 'archived', 'tombstone']

/** Settings of a keyspace for clients and tools. */
export type KeyspaceConfig = Readonly<Record<string, string>>

/** A named, disjoint part of the key space of API V2. */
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

/** `undefined`: the text names no state. */
export function keyspaceStateNamed(text: string): KeyspaceState | undefined {
  return keyspaceStates.find((state) => state === text.toLowerCase())
}

/** Reads a saved keyspace. @throws TypeError */
export function decodeKeyspace(json: Keyspace): Keyspace {
  const isSound =
    [json.id, json.createdAt, json.stateChangedAt].every(isCount) &&
    json.id <= maxKeyspaceId &&
    typeof json.name === 'string' &&
    keyspaceStates.includes(json.state) &&
    typeof json.config === 'object' &&
    Object.values(json.config ?? {}).every((value) => typeof value === 'string')
  if (!isSound) throw new TypeError('it does not describe a keyspace')
  return json
}
