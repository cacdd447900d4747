import type { StrataError } from '@stratakv/core'
import { PdLimitError } from '../errors.ts'
import {
  DefaultKeyspaceError,
  InvalidKeyspaceError,
  KeyspaceConfigConflictError,
  KeyspaceExistsError,
  KeyspaceNotFoundError,
  KeyspaceStateError,
} from '../keyspace-errors.ts'

/** PD's error code prefixes for errors that the client causes. Tools match on these prefixes. */
const pdErrorPrefixes: ReadonlyMap<unknown, string> = new Map<unknown, string>([
  [KeyspaceNotFoundError, '[PD:keyspace:ErrKeyspaceNotFound]'],
  [KeyspaceExistsError, '[PD:keyspace:ErrKeyspaceExists]'],
  [DefaultKeyspaceError, '[PD:keyspace:ErrModifyDefaultKeyspace]'],
  [KeyspaceConfigConflictError, '[PD:keyspace:ErrKeyspaceConfigPreconditionFailed]'],
  [InvalidKeyspaceError, ''],
  [KeyspaceStateError, ''],
  [PdLimitError, ''],
])

/** True for keyspace errors that are caused by the request. */
export function isKeyspaceRequestError(error: unknown): error is StrataError {
  return error instanceof Error && pdErrorPrefixes.has(error.constructor)
}

export function formatKeyspaceError(error: StrataError): string {
  return `${pdErrorPrefixes.get(error.constructor) ?? ''}${error.message}`
}
