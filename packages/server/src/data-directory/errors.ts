import { type ClusterId, StrataError } from '@stratakv/core'
import { DataDirectoryError } from './data-directory-error.ts'
import type { Marker } from './marker.ts'

const lostPdAdvice = 'If PD has lost its data, see "PD is lost" in docs/guides/recovery.md'

/** Another node has this directory open. */
export class DataDirectoryInUseError extends StrataError {
  readonly code = 'SERVER_DATA_DIRECTORY_IN_USE'
  readonly directory: string
  readonly holder: string | undefined
  constructor(directory: string, holder: string | undefined, options?: ErrorOptions) {
    super(
      `data directory ${directory} is in use by ${holder ?? 'another process'}: stop that node, or use another directory`,
      options,
    )
    this.directory = directory
    this.holder = holder
  }
}

export function dataDirectoryTooNewError(
  directory: string,
  found: number,
  supported: number,
  lastOpenedBy: string | undefined,
): DataDirectoryError {
  const writer = lastOpenedBy === undefined ? 'the version that wrote it' : `version ${lastOpenedBy}, which wrote it,`
  return new DataDirectoryError(
    'SERVER_DATA_DIRECTORY_TOO_NEW',
    `data directory ${directory} has format ${found}, but this version supports only formats up to ${supported}: run ${writer} or a newer one. ` +
      'An upgrade cannot be undone: to return to this version, restore a backup from before the upgrade into a new data directory',
  )
}

export function foreignDataDirectoryError(
  directory: string,
  detail: string,
  options?: ErrorOptions & { readonly advice?: string },
): DataDirectoryError {
  const advice = options?.advice ?? 'Use an empty or new directory'
  return new DataDirectoryError(
    'SERVER_FOREIGN_DATA_DIRECTORY',
    `${directory} is not a StrataKV data directory: ${detail}. ${advice}`,
    options,
  )
}

const engineNames = { rocksdb: 'RocksDB', sqlite: 'SQLite', custom: 'a custom engine part' }
const migrationAdvice = 'and restore the backup into a new directory: see "Change the engine" in docs/guides/engines.md'

/** @param wanted `undefined` for any built-in engine */
export function engineMismatchError(
  directory: string,
  found: Marker['engine'],
  wanted: Marker['engine'] | undefined,
): DataDirectoryError {
  return new DataDirectoryError(
    'SERVER_ENGINE_MISMATCH',
    `data directory ${directory} was created with ${engineNames[found]}, but the node uses ${wanted ? engineNames[wanted] : 'a built-in engine'}. ` +
      `To change the engine, back the data up ${migrationAdvice}`,
  )
}

export function engineUnavailableError(directory: string, cause: Error): DataDirectoryError {
  return new DataDirectoryError(
    'SERVER_ENGINE_UNAVAILABLE',
    `data directory ${directory} was created with RocksDB, but this process ${cause.message}. Nothing was changed. ` +
      `To use the data without RocksDB, back it up on a machine where RocksDB loads, ${migrationAdvice}`,
    { cause },
  )
}

export function dataDirectoryIncompleteError(
  directory: string,
  missing: string,
  clusterId: ClusterId,
): DataDirectoryError {
  const advice =
    missing === `${directory}/pd`
      ? `if PD runs elsewhere, pass --pd-endpoints; for a store of --stores, start the parent directory. ${lostPdAdvice}`
      : 'restore it or, to discard the data, start with an empty directory'
  return new DataDirectoryError(
    'SERVER_DATA_DIRECTORY_INCOMPLETE',
    `data directory ${directory} belongs to cluster ${clusterId}, but ${missing} is missing: ${advice}. Nothing was changed`,
  )
}

export function dataDirectoryClusterMismatchError(
  directory: string,
  expected: ClusterId,
  found: ClusterId,
): DataDirectoryError {
  return new DataDirectoryError(
    'SERVER_DATA_DIRECTORY_CLUSTER',
    `data directory ${directory} belongs to cluster ${expected}, but its pd/ belongs to cluster ${found}: restore the matching ` +
      'directories or, if they were replaced on purpose, run `stratakv doctor --repair` to update the marker. ' +
      lostPdAdvice,
  )
}
