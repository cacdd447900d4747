import { concatBytes, emptyBytes, InvalidArgumentError } from '@stratakv/core'
import { errorMessage, is } from '@stratakv/core/internal'
import { BackupError } from './backup-error.ts'
import { BackupCorruptedError } from './errors.ts'

/*
 * Each data file of an encrypted backup is a file in the age format (https://c2sp.org/age). All cryptography is that of
 * the `age-encryption` package, which is loaded on first use.
 */
const loadAge = () => import('age-encryption')

/** X25519 and post-quantum hybrid keys. The private keys of age's other types are in hardware or in a plugin. */
export const recipientPattern = /^age1(pq1)?[02-9ac-hj-np-z]+$/

/** Its error does not show the value, which may be a private key. */
export const keysCheck = (value: unknown) =>
  Array.isArray(value) && value.length > 0 && value.every((key) => is.string(key) === undefined)
    ? undefined
    : { path: '', reason: 'must be a non-empty array of strings' }

/** A private key by its public key. */
export type Identities = ReadonlyMap<string, string>

/**
 * Creates a random X25519 key pair, as `age-keygen` does. `recipient` is the public key, for the option `recipients`.
 * `identity` is the private key, for `identities`: a backup cannot be read without it.
 */
export async function generateBackupKeyPair(): Promise<{ readonly identity: string; readonly recipient: string }> {
  const age = await loadAge()
  const identity = await age.generateX25519Identity()
  return { identity, recipient: await age.identityToRecipient(identity) }
}

/** Returns the distinct keys in sorted order. @throws InvalidArgumentError */
export async function parseRecipients(keys: readonly string[] | undefined): Promise<string[] | undefined> {
  for (const [index, key] of keys?.entries() ?? []) {
    const encrypter = new (await loadAge()).Encrypter()
    try {
      if (!recipientPattern.test(key)) throw new Error('unsupported type')
      encrypter.addRecipient(key)
      // Some invalid keys fail only when they are used.
      await encrypter.encrypt(emptyBytes)
    } catch {
      throw new InvalidArgumentError(`options.recipients[${index}]`, 'must be an age public key: age1… or age1pq1…')
    }
  }
  // age refuses such a mix, because the classic key would defeat the post-quantum one.
  if (new Set(keys?.map((key) => key.startsWith('age1pq1'))).size > 1)
    throw new InvalidArgumentError('options.recipients', 'must not mix post-quantum keys (age1pq1…) with classic keys')
  return keys && [...new Set(keys)].sort()
}

/** @param texts each has keys in lines, as an identity file does @throws InvalidArgumentError */
export async function parseIdentities(texts: readonly string[] | undefined): Promise<Identities | undefined> {
  if (texts === undefined) return undefined
  const { identityToRecipient } = await loadAge()
  const identities = new Map<string, string>()
  for (const [index, text] of texts.entries()) {
    // The library's error may quote the key, so it is not the cause.
    const invalid = () =>
      new InvalidArgumentError(`options.identities[${index}]`, 'must hold age private keys: AGE-SECRET-KEY-…')
    const keys = text.match(/^[ \t]*[^#\s].*/gm)?.map((line) => line.trim())
    if (keys === undefined) throw invalid()
    for (const key of keys) identities.set(await identityToRecipient(key).catch(() => Promise.reject(invalid())), key)
  }
  return identities
}

/** Checks that the keys are those that the backups need. @throws BACKUP_KEY */
export function checkIdentities(
  backups: readonly { readonly directory: string; readonly recipients: readonly string[] | undefined }[],
  identities: Identities | undefined,
): void {
  for (const { directory, recipients } of backups) {
    if (recipients === undefined || recipients.some((recipient) => identities?.has(recipient))) continue
    const problem = identities === undefined ? 'pass a private key with --identity' : 'the private key is another one'
    throw new BackupError('BACKUP_KEY', `${directory} is encrypted to ${recipients.join(', ')}: ${problem}`)
  }
  if (identities !== undefined && backups.every(({ recipients }) => recipients === undefined))
    throw new BackupError('BACKUP_KEY', `a private key was given, but ${backups[0]!.directory} is not encrypted`)
}

/** Takes the bytes of a file in order. Calls must not overlap, and the caller must not modify the chunks. */
export interface ByteSink {
  write(chunks: readonly Uint8Array[]): Promise<void>
  /** Resolves when all bytes have been passed on. */
  end(): Promise<void>
  /** Resolves when no more bytes will be passed on. It never fails. */
  abort(): Promise<void>
}

/** Returns a sink that passes the ciphertext to `write`, one call at a time. */
export async function encryptingSink(recipients: readonly string[], write: ByteSink['write']): Promise<ByteSink> {
  const encrypter = new (await loadAge()).Encrypter()
  for (const recipient of recipients) encrypter.addRecipient(recipient)
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>()
  const writer = writable.getWriter()
  const written = (await encrypter.encrypt(readable)).pipeTo(new WritableStream({ write: (chunk) => write([chunk]) }))
  const settled = written.catch(() => {})
  return {
    async write(chunks) {
      for (const chunk of chunks) await Promise.race([written, writer.write(chunk)])
    },
    end: async () => void (await Promise.all([written, writer.close()])),
    abort: async () => void (await Promise.all([settled, writer.abort().catch(() => {})])),
  }
}

/** Returns the next bytes of a file: fewer than `length` only at its end. */
export type ByteSource = (length: number) => Promise<Uint8Array>

const ciphertextReadBytes = 256 * 1024

/**
 * Returns a source of the plaintext, which has been authenticated. It reads ahead, so call `close` before closing the
 * file. Its calls throw BackupCorruptedError, or the error of `read`.
 */
export function decryptingSource(path: string, identities: Identities, read: ByteSource) {
  let readFailure: { readonly error: unknown } | undefined
  let lastRead: Promise<unknown> | undefined
  let isClosed = false
  const pull = async (controller: ReadableStreamDefaultController<Uint8Array>) => {
    try {
      const bytes = isClosed ? emptyBytes : await read(ciphertextReadBytes)
      if (bytes.length === 0) controller.close()
      else controller.enqueue(bytes)
    } catch (error) {
      readFailure = { error }
      controller.error(error)
    }
  }

  const openReader = async () => {
    const decrypter = new (await loadAge()).Decrypter()
    for (const identity of identities.values()) decrypter.addIdentity(identity)
    const ciphertext = new ReadableStream<Uint8Array>({
      async pull(controller) {
        lastRead = pull(controller)
        await lastRead
      },
    })
    return (await decrypter.decrypt(ciphertext)).getReader()
  }

  let reader: ReadableStreamDefaultReader<Uint8Array> | undefined
  let rest: Uint8Array = emptyBytes
  const readPlaintext: ByteSource = async (length) => {
    const chunks = [rest]
    try {
      reader ??= await openReader()
      for (let count = rest.length; count < length; count += chunks.at(-1)!.length) {
        const { done, value } = await reader.read()
        if (done) break
        chunks.push(value)
      }
    } catch (cause) {
      if (readFailure !== undefined) throw readFailure.error
      throw new BackupCorruptedError(path, 0, `decryption failed: ${errorMessage(cause)}`, { cause })
    }

    const bytes = chunks.length === 1 ? rest : concatBytes(...chunks)
    rest = bytes.subarray(length)
    return bytes.subarray(0, length)
  }

  const close = async () => {
    isClosed = true
    await lastRead
  }
  return { read: readPlaintext, close }
}
