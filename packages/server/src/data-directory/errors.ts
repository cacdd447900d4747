import { type ClusterId, StrataError } from '@stratakv/core'

const lostPdAdvice = 'If PD has lost its data, see "PD is lost" in docs/guides/recovery.md'

/** Another node has this directory open. */
export class DataDirectoryInUseError extends StrataError {
  readonly code = 'SERVER_DATA_DIRECTORY_IN_USE'
  readonly directory: string
  readonly holder: string | undefined
  constructor(directory: string, holder: string | undefined, options?: ErrorOptions) {
    super(
      `data directory ${directory} is in use by ${holder ?? 'another process'}: stop that node, or give this one its own storage.data-dir`,
      options,
    )
    this.directory = directory
    this.holder = holder
  }
}

/** A newer version wrote the directory, in a format that this version cannot read. Nothing in it was changed. */
export class DataDirectoryTooNewError extends StrataError {
  readonly code = 'SERVER_DATA_DIRECTORY_TOO_NEW'
  readonly directory: string
  /** The format version of the directory. */
  readonly found: number
  /** The newest format version that this software can read. */
  readonly supported: number
  /** The software version that last opened the directory, if the marker is readable. */
  readonly lastOpenedBy: string | undefined
  constructor(directory: string, found: number, supported: number, lastOpenedBy: string | undefined) {
    const writer = lastOpenedBy === undefined ? 'the version that wrote it' : `version ${lastOpenedBy}, which wrote it,`
    super(
      `data directory ${directory} has format ${found}, but this version supports only formats up to ${supported}: run ${writer} or a newer one. ` +
        'An upgrade cannot be undone: to return to this version, restore a backup from before the upgrade into a new data directory',
    )
    this.directory = directory
    this.found = found
    this.supported = supported
    this.lastOpenedBy = lastOpenedBy
  }
}

/** The directory is not empty and is not a StrataKV data directory. */
export class ForeignDataDirectoryError extends StrataError {
  readonly code = 'SERVER_FOREIGN_DATA_DIRECTORY'
  readonly directory: string
  constructor(directory: string, detail: string, options?: ErrorOptions & { readonly advice?: string }) {
    const advice = options?.advice ?? 'Set storage.data-dir to an empty or new directory'
    super(`${directory} is not a StrataKV data directory: ${detail}. ${advice}`, options)
    this.directory = directory
  }
}

/** The marker file of the data directory cannot be read. The other files were not checked. */
export class MarkerCorruptionError extends StrataError {
  readonly code = 'SERVER_MARKER_CORRUPTION'
  /** Path of the marker file. */
  readonly path: string
  readonly reason: string
  /** @param line a valid marker line, which the message suggests as a replacement */
  constructor(path: string, reason: string, line: string) {
    super(
      `the marker file ${path} is corrupted (${reason}). Restore it from a backup, or ` +
        `run \`stratakv doctor --repair\` to rebuild it from the directory's contents. If the directory was written by this ` +
        `version, you can also replace the file with this line: ${line}`,
    )
    this.path = path
    this.reason = reason
  }
}

/** The directory was created with RocksDB and the node has a custom engine part, or the reverse. */
export class EngineMismatchError extends StrataError {
  readonly code = 'SERVER_ENGINE_MISMATCH'
  constructor(directory: string, found: 'rocksdb' | 'custom') {
    const [rocksdb, custom] = ['RocksDB', 'a custom engine part']
    const [before, now] = found === 'custom' ? [custom, rocksdb] : [rocksdb, custom]
    super(`data directory ${directory} was created with ${before}, but the node uses ${now}`)
  }
}

/**
 * A required subdirectory is missing. The node refuses to start, because starting would recreate the subdirectory
 * without its data.
 */
export class DataDirectoryIncompleteError extends StrataError {
  readonly code = 'SERVER_DATA_DIRECTORY_INCOMPLETE'
  readonly directory: string
  /** Path of the missing directory. */
  readonly missing: string
  readonly clusterId: ClusterId
  constructor(directory: string, missing: string, clusterId: ClusterId) {
    const advice =
      missing === `${directory}/pd`
        ? `if PD runs elsewhere, pass --pd-endpoints; for a store of --stores, start the parent directory. ${lostPdAdvice}`
        : 'restore it or, to discard the data, start with an empty directory'
    super(
      `data directory ${directory} belongs to cluster ${clusterId}, but ${missing} is missing: ${advice}. Nothing was changed`,
    )
    this.directory = directory
    this.missing = missing
    this.clusterId = clusterId
  }
}

/** `pd/` belongs to a different cluster than the one in the marker. */
export class DataDirectoryClusterMismatchError extends StrataError {
  readonly code = 'SERVER_DATA_DIRECTORY_CLUSTER'
  readonly directory: string
  /** Cluster id in the marker. */
  readonly expected: ClusterId
  /** Cluster id in `pd/`. */
  readonly found: ClusterId
  constructor(directory: string, expected: ClusterId, found: ClusterId) {
    super(
      `data directory ${directory} belongs to cluster ${expected}, but its pd/ belongs to cluster ${found}: restore the matching ` +
        'directories or, if they were replaced on purpose, run `stratakv doctor --repair` to update the marker. ' +
        lostPdAdvice,
    )
    this.directory = directory
    this.expected = expected
    this.found = found
  }
}
