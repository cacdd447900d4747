import { StrataError } from '@stratakv/core'

/** There is no keyspace with this name or id. */
export class KeyspaceNotFoundError extends StrataError {
  readonly code = 'PD_KEYSPACE_NOT_FOUND'
  readonly nameOrId: string | number
  constructor(nameOrId: string | number) {
    super(`keyspace does not exist: ${nameOrId}`)
    this.nameOrId = nameOrId
  }
}

/** A keyspace already has this name or id. */
export class KeyspaceExistsError extends StrataError {
  readonly code = 'PD_KEYSPACE_EXISTS'
  readonly nameOrId: string | number
  constructor(nameOrId: string | number) {
    super(`keyspace already exists: ${nameOrId}`)
    this.nameOrId = nameOrId
  }
}

/** A keyspace name, id or config entry is invalid. Nothing was changed. */
export class InvalidKeyspaceError extends StrataError {
  readonly code = 'PD_INVALID_KEYSPACE'
  readonly reason: string
  constructor(reason: string) {
    super(`illegal keyspace: ${reason}`)
    this.reason = reason
  }
}

/** The keyspace's state does not allow this change. Nothing was changed. */
export class KeyspaceStateError extends StrataError {
  readonly code = 'PD_KEYSPACE_STATE'
  readonly keyspace: string
  readonly state: string
  constructor(keyspace: string, state: string, action: string) {
    super(`keyspace ${keyspace} is ${state}: cannot ${action}`)
    this.keyspace = keyspace
    this.state = state
  }
}

/** The state of the keyspace `DEFAULT` cannot be changed, because clients that specify no keyspace use it. */
export class DefaultKeyspaceError extends StrataError {
  readonly code = 'PD_DEFAULT_KEYSPACE'
  constructor() {
    super("cannot modify default keyspace's state")
  }
}

/** A precondition of a keyspace config change failed. Nothing was changed. */
export class KeyspaceConfigConflictError extends StrataError {
  readonly code = 'PD_KEYSPACE_CONFIG_CONFLICT'
  readonly key: string
  readonly expected: string | undefined
  readonly found: string | undefined
  constructor(key: string, expected: string | undefined, found: string | undefined) {
    const format = (value: string | undefined) => (value === undefined ? 'absent' : JSON.stringify(value))
    super(`keyspace config precondition failed: ${key} should be ${format(expected)} and is ${format(found)}`)
    this.key = key
    this.expected = expected
    this.found = found
  }
}
