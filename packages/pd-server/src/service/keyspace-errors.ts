import { PdRequestError } from '../pd-request-error.ts'

/** PD's error code prefixes for errors that the client causes. Tools match on these prefixes. */
const pdErrorPrefixes: Partial<Record<PdRequestError['code'], string>> = {
  PD_KEYSPACE_NOT_FOUND: '[PD:keyspace:ErrKeyspaceNotFound]',
  PD_KEYSPACE_EXISTS: '[PD:keyspace:ErrKeyspaceExists]',
  PD_DEFAULT_KEYSPACE: '[PD:keyspace:ErrModifyDefaultKeyspace]',
  PD_KEYSPACE_CONFIG_CONFLICT: '[PD:keyspace:ErrKeyspaceConfigPreconditionFailed]',
  PD_INVALID_KEYSPACE: '',
  PD_KEYSPACE_STATE: '',
  PD_LIMIT: '',
}

/** True for keyspace errors that are caused by the request. */
export function isKeyspaceRequestError(error: unknown): error is PdRequestError {
  return error instanceof PdRequestError && error.code in pdErrorPrefixes
}

export function formatKeyspaceError(error: PdRequestError): string {
  return `${pdErrorPrefixes[error.code] ?? ''}${error.message}`
}
