import { PdRequestError } from './pd-request-error.ts'

export function keyspaceNotFoundError(nameOrId: string | number): PdRequestError {
  return new PdRequestError('PD_KEYSPACE_NOT_FOUND', `keyspace does not exist: ${nameOrId}`)
}

export function keyspaceExistsError(nameOrId: string | number): PdRequestError {
  return new PdRequestError('PD_KEYSPACE_EXISTS', `keyspace already exists: ${nameOrId}`)
}

export function invalidKeyspaceError(reason: string): PdRequestError {
  return new PdRequestError('PD_INVALID_KEYSPACE', `illegal keyspace: ${reason}`)
}

export function keyspaceStateError(keyspace: string, state: string, action: string): PdRequestError {
  return new PdRequestError('PD_KEYSPACE_STATE', `keyspace ${keyspace} is ${state}: cannot ${action}`)
}

export function keyspaceConfigConflictError(
  key: string,
  expected: string | undefined,
  found: string | undefined,
): PdRequestError {
  const format = (value: string | undefined) => (value === undefined ? 'absent' : JSON.stringify(value))
  return new PdRequestError(
    'PD_KEYSPACE_CONFIG_CONFLICT',
    `keyspace config precondition failed: ${key} should be ${format(expected)} and is ${format(found)}`,
  )
}
