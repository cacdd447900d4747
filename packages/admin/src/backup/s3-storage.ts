import type { S3 } from '@aws-sdk/client-s3'
import {
  type Clock,
  type DirectoryEntry,
  emptyBytes,
  FileIoError,
  type FileLock,
  FileNotFoundError,
  type FileStatus,
  MiB,
  type Random,
} from '@stratakv/core'
import type { BackupFile, ObjectStorage } from './backup-storage.ts'
import { S3RequestError } from './errors.ts'
import { type LeaseObject, ObjectLease } from './object-lease.ts'

/** An omitted setting, like the credentials, comes from the environment or the shared files of the AWS SDK. */
export interface S3Options {
  readonly endpoint: string | undefined
  readonly region: string | undefined
  readonly forcePathStyle: boolean
}

/** Size of one download, and of one part of an upload. S3 needs at least 5 MiB per part, and at most 10,000 parts. */
const partBytes = MiB(8)
/** Attempts per request. With the SDK's exponential backoff, they span about a minute. */
const maxAttempts = 10
/** The SDK does not retry a download that breaks after the response headers. */
const maxDownloadAttempts = 3

interface ObjectAddress {
  readonly Bucket: string
  readonly Key: string
}

/** A part of an object. */
interface Download {
  readonly offset: number
  readonly bytes: Uint8Array
  /** Size of the whole object. */
  readonly sizeBytes: number
  readonly etag: string
}

/** Backups in S3. A path is `s3://BUCKET/KEY`, and a directory is a key prefix. Calls throw S3RequestError. */
export class S3Storage implements ObjectStorage {
  readonly #deps: { readonly clock: Clock; readonly random: Random }
  readonly #options: S3Options
  readonly #leases = new Set<ObjectLease>()
  #client: S3 | undefined

  constructor(deps: { readonly clock: Clock; readonly random: Random }, options: S3Options) {
    this.#deps = deps
    this.#options = options
  }

  close(): void {
    this.#client?.destroy()
  }

  async open(path: string, mode: 'read' | 'create-new'): Promise<BackupFile> {
    return mode === 'read' ? this.#openForReading(path) : this.#openForWriting(path)
  }

  async stat(path: string): Promise<FileStatus | undefined> {
    const head = await orUndefined(
      404,
      this.#request('read', path, (s3, object) => s3.headObject(object)),
    )
    return head && { kind: 'file', sizeBytes: head.ContentLength ?? 0 }
  }

  list(path: string): Promise<DirectoryEntry[]> {
    return this.#request('list', `${path}/`, async (s3, { Bucket, Key: Prefix }) => {
      const entries: DirectoryEntry[] = []
      let ContinuationToken: string | undefined
      do {
        const page = await s3.listObjectsV2({ Bucket, Prefix, Delimiter: '/', ContinuationToken })
        for (const { Key } of page.Contents ?? []) entries.push({ name: Key!.slice(Prefix.length), kind: 'file' })
        for (const common of page.CommonPrefixes ?? [])
          entries.push({ name: common.Prefix!.slice(Prefix.length, -1), kind: 'directory' })
        ContinuationToken = page.NextContinuationToken
      } while (ContinuationToken)
      // Consoles represent an empty directory by an object whose key is the prefix.
      return entries.filter(({ name }) => name !== '').sort((left, right) => (left.name < right.name ? -1 : 1))
    })
  }

  async put(path: string, Body: Uint8Array): Promise<void> {
    await this.#modify('write', path, (s3, object) => s3.putObject({ ...object, Body }))
  }

  async remove(path: string): Promise<void> {
    await this.#modify('remove', path, (s3, object) => s3.deleteObject(object))
  }

  /** A prefix needs no creation. */
  async createDirectory(): Promise<void> {}

  /** S3 acknowledges a write once it is durable. */
  async syncDirectory(): Promise<void> {}

  /** The lock is a lease. If its holder was killed, this waits for it to expire. @throws FileLockedError */
  async lock(path: string): Promise<FileLock> {
    const object: LeaseObject = {
      path,
      read: async () => {
        const found = await orUndefined(404, this.#download(path, 0))
        return found && { text: new TextDecoder().decode(found.bytes), etag: found.etag }
      },
      replace: async (etag, Body) => {
        const condition = etag === undefined ? { IfNoneMatch: '*' } : { IfMatch: etag }
        const put = this.#request('lock', path, (s3, address) => s3.putObject({ ...address, ...condition, Body }))
        return (await orUndefined([404, 409, 412], put))?.ETag
      },
      remove: async () => void (await this.#request('unlock', path, (s3, address) => s3.deleteObject(address))),
    }
    const lease = await ObjectLease.acquire(this.#deps, object)
    this.#leases.add(lease)
    return {
      release: async () => {
        if (this.#leases.delete(lease)) await lease.release()
      },
    }
  }

  async #openForReading(path: string): Promise<BackupFile> {
    // One request reads a small file, so a manifest that is being replaced is seen either before or after.
    const first = await orUndefined(404, this.#download(path, 0))
    if (first === undefined) throw new FileNotFoundError(path)

    let part = first
    const readOnly = () => Promise.reject(new FileIoError(path, 'write', 'EBADF'))
    return {
      sizeBytes: async () => first.sizeBytes,
      readAt: async (target, offset) => {
        const end = Math.min(offset + target.length, first.sizeBytes)
        for (let at = offset; at < end;) {
          if (at < part.offset || at >= part.offset + part.bytes.length)
            part = await this.#download(path, at, first.etag)
          const bytes = part.bytes.subarray(at - part.offset, end - part.offset)
          if (bytes.length === 0) return at - offset
          target.set(bytes, at - offset)
          at += bytes.length
        }
        return Math.max(0, end - offset)
      },
      append: readOnly,
      sync: readOnly,
      close: async () => {},
    }
  }

  async #download(path: string, offset: number, IfMatch?: string): Promise<Download> {
    const download = this.#request('read', path, async (s3, object) => {
      for (let attempt = 1; ; attempt++) {
        const response = await s3.getObject({ ...object, IfMatch, Range: `bytes=${offset}-${offset + partBytes - 1}` })
        try {
          const bytes = await response.Body!.transformToByteArray()
          const sizeBytes = Number(response.ContentRange?.split('/')[1] ?? bytes.length)
          return { offset, bytes, sizeBytes, etag: response.ETag! }
        } catch (error) {
          if (attempt === maxDownloadAttempts) throw error
        }
      }
    })
    // No range of an empty object is satisfiable.
    return (await orUndefined(416, download)) ?? { offset, bytes: emptyBytes, sizeBytes: 0, etag: '' }
  }

  /** The object appears at `sync`. A file of more than one part is a multipart upload. */
  #openForWriting(path: string): BackupFile {
    const Parts: { PartNumber: number; ETag: string | undefined }[] = []
    let UploadId: string | undefined
    let chunks: Uint8Array[] = []
    let sizeBytes = 0
    let uploadedBytes = 0
    const uploadPart = async () => {
      const [Body, PartNumber] = [Buffer.concat(chunks), Parts.length + 1]
      chunks = []
      uploadedBytes = sizeBytes
      await this.#request('write', path, async (s3, object) => {
        UploadId ??= (await s3.createMultipartUpload(object)).UploadId
        Parts.push({ PartNumber, ETag: (await s3.uploadPart({ ...object, UploadId, PartNumber, Body })).ETag })
      })
    }

    return {
      sizeBytes: async () => sizeBytes,
      readAt: () => Promise.reject(new FileIoError(path, 'read', 'EBADF')),
      async append(appended) {
        const offset = sizeBytes
        chunks.push(Buffer.concat(appended))
        sizeBytes += chunks.at(-1)!.length
        if (sizeBytes - uploadedBytes >= partBytes) await uploadPart()
        return offset
      },
      sync: async () => {
        if (UploadId === undefined) return this.put(path, Buffer.concat(chunks))
        if (chunks.length > 0) await uploadPart()
        await this.#modify('write', path, (s3, object) =>
          s3.completeMultipartUpload({ ...object, UploadId, MultipartUpload: { Parts } }),
        )
        UploadId = undefined
      },
      close: async () => {
        if (UploadId === undefined) return
        // The caller is handling the error that ended the upload, and this one would hide it.
        await this.#request('abort', path, (s3, object) => s3.abortMultipartUpload({ ...object, UploadId })).catch(
          () => {},
        )
        UploadId = undefined
      },
    }
  }

  /** Sends a request that changes an object, unless another process has taken over a lock. @throws FileLockedError */
  async #modify<T>(operation: string, path: string, send: (s3: S3, object: ObjectAddress) => Promise<T>): Promise<T> {
    for (const lease of this.#leases) await lease.confirm()
    return this.#request(operation, path, send)
  }

  async #request<T>(operation: string, path: string, send: (s3: S3, object: ObjectAddress) => Promise<T>): Promise<T> {
    const [, , Bucket = '', ...key] = path.split('/')
    // The SDK takes longer to load than a node takes to start.
    const sdk = await import('@aws-sdk/client-s3')
    const { endpoint, region, forcePathStyle } = this.#options
    this.#client ??= new sdk.S3({
      ...(endpoint === undefined ? {} : { endpoint }),
      ...(region === undefined ? {} : { region }),
      forcePathStyle,
      maxAttempts,
      requestHandler: { connectionTimeout: 10_000, socketTimeout: 60_000 },
      // Many S3 servers reject the SDK's optional checksums. The signature covers each payload's SHA-256 anyway.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
    })
    try {
      return await send(this.#client, { Bucket, Key: key.join('/') })
    } catch (cause) {
      const status = cause instanceof sdk.S3ServiceException ? cause.$metadata.httpStatusCode : undefined
      throw new S3RequestError(path, operation, status, cause)
    }
  }
}

/** Resolves to `undefined` if the request fails with one of these HTTP statuses. */
async function orUndefined<T>(statuses: number | readonly number[], request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (error instanceof S3RequestError && [statuses].flat().includes(error.status ?? 0)) return undefined
    throw error
  }
}
