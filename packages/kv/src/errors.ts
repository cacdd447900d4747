import type { StandardSchemaV1 } from '@standard-schema/spec'
import { InvalidArgumentError, StrataError } from '@stratakv/core'

/** A value does not match its subspace's schema. If it was being written, nothing was written. */
export class SchemaValidationError extends StrataError {
  readonly code = 'KV_SCHEMA_VALIDATION'
  /** The schema's findings, in the form of Standard Schema. */
  readonly issues: readonly StandardSchemaV1.Issue[]

  constructor(subject: string, issues: readonly StandardSchemaV1.Issue[]) {
    const describe = ({ path = [], message }: StandardSchemaV1.Issue) => {
      const names = path.map((segment) => String(typeof segment === 'object' ? segment.key : segment))
      return names.length === 0 ? message : `${names.join('.')}: ${message}`
    }
    super(`${subject} does not match the schema: ${issues.map(describe).join('; ')}`)
    this.issues = issues
  }
}

/** A stored key is not a tuple, or a codec or schema throws on a stored value. Another codec or program has probably written it. */
export class DecodeError extends StrataError {
  readonly code = 'KV_DECODE'
}

/** True if a read has failed in its codec or schema, and not in the database. */
export function isUnreadableValue(error: unknown): boolean {
  const isAsynchronousSchema = error instanceof InvalidArgumentError && error.argument === 'schema'
  return error instanceof DecodeError || error instanceof SchemaValidationError || isAsynchronousSchema
}

/** The key does not have the version that `ifVersion` requires. Nothing was written. */
export class VersionMismatchError extends StrataError {
  readonly code = 'KV_VERSION_MISMATCH'
  /** The key's version, or `null` if it does not exist. */
  readonly version: string | null

  constructor(expected: string | null, version: string | null) {
    const describe = (each: string | null) => (each === null ? 'no value' : `version ${each}`)
    super(`the key has ${describe(version)}, but options.ifVersion requires ${describe(expected)}`)
    this.version = version
  }
}

/** The database was opened with `readOnly`. */
export class ReadOnlyError extends StrataError {
  readonly code = 'KV_READ_ONLY'

  constructor() {
    super('cannot write to a database that was opened with options.readOnly')
  }
}

/** An embedded database needs the package `@stratakv/server`, which is an optional peer dependency. */
export class ServerNotInstalledError extends StrataError {
  readonly code = 'KV_SERVER_NOT_INSTALLED'

  constructor(options: ErrorOptions) {
    super('a database in memory or on disk needs the storage node: run `npm install @stratakv/server`', options)
  }
}

/** A queue's consumer could not renew the lease of a job. The job is delivered again, unless it has been deleted. It is the reason of `job.signal`. */
export class LeaseLostError extends StrataError {
  readonly code = 'KV_LEASE_LOST'

  constructor(jobId: string, leaseMs: number) {
    super(
      `the lease of job ${jobId} was lost. Unless the queue was cleared, the event loop was blocked or the database did not respond for about ${leaseMs} ms: raise options.visibilityTimeoutMs`,
    )
  }
}
