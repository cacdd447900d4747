import { isAbsolute, join, posix, relative, resolve, sep } from 'node:path'
import { type Clock, type FileSystem, InvalidArgumentError, type Random } from '@stratakv/core'
import { isS3, type ObjectStorage, writeWholeFile } from './backup-storage.ts'
import { type S3Options, S3Storage } from './s3-storage.ts'

export interface OpenStorage extends Disposable {
  /** Sends paths that start with `s3://` to S3, and all others to the file system. */
  readonly fs: ObjectStorage
  /**
   * Returns the path of a directory or an S3 URL. Call it for all locations before the first use of `fs`, because the
   * parameters of one URL apply to all.
   * @param argument names the location in errors
   * @throws InvalidArgumentError
   */
  pathOf(argument: string, location: string): string
}

/** Gives access to the backups of one command. It connects to S3 on first use. */
export function openStorage(deps: { fs: FileSystem; clock: Clock; random: Random }): OpenStorage {
  const parameters = new Map<string, string>()
  let s3: S3Storage | undefined
  const at = (path: string) => {
    if (!isS3(path)) return deps.fs
    s3 ??= new S3Storage(deps, toS3Options(parameters))
    return s3
  }

  return {
    fs: {
      open: (path, mode) => at(path).open(path, mode),
      stat: (path) => at(path).stat(path),
      list: (path) => at(path).list(path),
      remove: (path) => at(path).remove(path),
      createDirectory: (path) => at(path).createDirectory(path),
      syncDirectory: (path) => at(path).syncDirectory(path),
      lock: (path) => at(path).lock(path),
      put: (path, bytes) => writeWholeFile(at(path), path, bytes),
    },
    pathOf(argument, location) {
      if (!/^[a-z][a-z\d]+:\/\//i.test(location)) return location
      const [, path, query] = /^(s3:\/\/[\w.-]+(?:\/[^?]*?)?)\/*(?:\?(.*))?$/s.exec(location) ?? []
      if (path === undefined) throw new InvalidArgumentError(argument, 'must be a directory or s3://BUCKET/PREFIX')

      for (const [name, value] of new URLSearchParams(query)) {
        const reason =
          (parameters.get(name) ?? value) === value ? checkParameter(name, value) : 'must be the same in all URLs'
        if (reason !== undefined) throw new InvalidArgumentError(argument, `has the parameter ${name}, which ${reason}`)
        parameters.set(name, value)
      }
      return path.replace(/\/$/, '')
    },
    [Symbol.dispose]: () => s3?.close(),
  }
}

/** The parameters have the names that TiDB's BR uses. Returns the reason if this one is invalid. */
function checkParameter(name: string, value: string): string | undefined {
  if (name === 'endpoint')
    return /^https?:\/\//.test(value) && URL.canParse(value) ? undefined : 'must be an HTTP or HTTPS URL'
  if (name === 'region') return value === '' ? 'must not be empty' : undefined
  if (name === 'force-path-style') return value === 'true' || value === 'false' ? undefined : 'must be true or false'
  return 'is not one of endpoint, region and force-path-style. Credentials come from the environment, such as AWS_ACCESS_KEY_ID'
}

function toS3Options(parameters: ReadonlyMap<string, string>): S3Options {
  const endpoint = parameters.get('endpoint')
  const forcePathStyle = (parameters.get('force-path-style') ?? `${endpoint !== undefined}`) === 'true'
  // Servers other than AWS accept this region by default, and the SDK does not sign a request without one.
  const defaultRegion = endpoint === undefined ? undefined : (process.env.AWS_REGION ?? 'us-east-1')
  return { endpoint, forcePathStyle, region: parameters.get('region') ?? defaultRegion }
}

/** How the backup in `directory` refers to `target`: by a relative path if possible, so that both can move together. */
export function referenceTo(directory: string, target: string): string {
  if (!isS3(directory) && !isS3(target)) return relative(directory, target).replaceAll(sep, '/')
  if (!isS3(target)) return resolve(target)
  const isSameBucket = isS3(directory) && directory.split('/')[2] === target.split('/')[2]
  return isSameBucket ? posix.relative(withoutScheme(directory), withoutScheme(target)) : target
}

/** The inverse of {@link referenceTo}. */
export function resolveReference(directory: string, reference: string): string {
  if (isS3(reference) || isAbsolute(reference)) return reference
  return isS3(directory) ? `s3:/${posix.join(withoutScheme(directory), reference)}` : join(directory, reference)
}

/** Returns `/BUCKET/PREFIX`. */
function withoutScheme(path: string): string {
  return path.slice('s3:/'.length)
}
