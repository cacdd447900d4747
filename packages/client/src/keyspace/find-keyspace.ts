import type { KeyspaceInfo, PlacementDriver } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { ClientError } from '../errors.ts'

/**
 * Looks up a keyspace in PD, for the `keyspace` option of `createClient`. `connect` does this automatically.
 *
 * @throws KeyspaceNotFoundError, KeyspaceNotEnabledError, and PD's errors
 */
export async function findKeyspace(
  placementDriver: Pick<PlacementDriver, 'keyspace'>,
  name: string,
): Promise<KeyspaceInfo> {
  checkArgument('placementDriver', placementDriver, is.implementing('PlacementDriver', 'keyspace'))
  checkArgument('name', name, is.nonEmptyString)
  const found = await placementDriver.keyspace(name)
  if (found === undefined) throw new KeyspaceNotFoundError(name)
  if (found.state !== 'enabled') throw new KeyspaceNotEnabledError(name, found.state)
  return found
}

/** The cluster has no keyspace with this name. */
export class KeyspaceNotFoundError extends ClientError {
  readonly code = 'CLIENT_KEYSPACE_NOT_FOUND'
  readonly keyspace: string

  constructor(keyspace: string) {
    super(
      `the cluster has no keyspace "${keyspace}". Create it first, or use the keyspace DEFAULT, which always exists`,
    )
    this.keyspace = keyspace
  }
}

/** The keyspace has been disabled, or is being removed. */
export class KeyspaceNotEnabledError extends ClientError {
  readonly code = 'CLIENT_KEYSPACE_NOT_ENABLED'
  readonly keyspace: string
  readonly state: KeyspaceInfo['state']

  constructor(keyspace: string, state: KeyspaceInfo['state']) {
    super(`keyspace "${keyspace}" is not enabled: its state is "${state}"`)
    this.keyspace = keyspace
    this.state = state
  }
}
