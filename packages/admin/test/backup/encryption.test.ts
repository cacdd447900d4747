// @module-tag slow
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KiB, MiB } from '@stratakv/core'
import type { StorageNode } from '@stratakv/server'
import { Decrypter, generateHybridIdentity, identityToRecipient } from 'age-encryption'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { decodeChecksummedJson, encodeChecksummedJson } from '../../src/backup/checksummed-json.ts'
import { DataFileWriter } from '../../src/backup/data-file.ts'
import {
  type BackupOptions,
  backUpCluster,
  describeBackup,
  generateBackupKeyPair,
  restoreCluster,
  verifyBackup,
} from '../../src/index.ts'
import { checksum, newDisk } from '../support/backup-disk.ts'
import { contentOf, follow, openNode, restored } from '../support/live-backup.ts'

async function generatePostQuantumKeyPair() {
  const identity = await generateHybridIdentity()
  return { identity, recipient: await identityToRecipient(identity) }
}

const [ann, bob] = [await generateBackupKeyPair(), await generateBackupKeyPair()]
const [postQuantumAnn, postQuantumBob] = [await generatePostQuantumKeyPair(), await generatePostQuantumKeyPair()]
const [toAnn, asAnn] = [{ recipients: [ann.recipient] }, { identities: [ann.identity] }]

let root: string
let source: StorageNode
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'stratakv-encryption-'))
  source = await openNode()
})
afterEach(async () => {
  await source.close()
  await rm(root, { recursive: true })
})

const at = (name: string) => join(root, name)
const backUp = (name: string, options: BackupOptions) => backUpCluster(source, at(name), options)
const put = (key: string, value: string) => source.txn((txn) => txn.put(key, value))
const putMebibytes = (count: number) =>
  source.import(Array.from({ length: 16 * count }, (_, at) => ({ key: `row ${at}`, value: randomBytes(KiB(64)) })))

it('keeps keys and values out of a full, a followed and an incremental backup, and restores them', async () => {
  await put('SECRET 1', 'SECRET one')
  await source.raw.put('SECRET raw', 'SECRET raw')
  const follower = follow(source, at('live'), { ...toAnn, compress: false })
  await follower.catchUp()
  await put('SECRET 2', 'SECRET two')
  await follower.catchUp()
  await follower.stop()
  await put('SECRET 3', 'SECRET three')
  await backUp('next', { since: at('live'), recipients: [bob.recipient], compress: false })
  const files = (await readdir(root, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile())
  expect(files.filter(({ name }) => name.endsWith('.skb')).length).toBeGreaterThanOrEqual(3)
  for (const { parentPath, name } of files)
    expect(await readFile(join(parentPath, name), 'latin1')).not.toMatch(/SECRET|534543|"crc64Xor":"[^0]/)
  expect(await describeBackup(at('next'))).toMatchObject({ recipients: [bob.recipient], changeCount: 1 })
  await expect(restored(at('next'), asAnn)).rejects.toHaveProperty('code', 'BACKUP_KEY')
  await using target = await openNode()
  await restoreCluster(target, at('next'), { identities: [`# two keys\r\n${ann.identity}\r\n\n${bob.identity}\n`] })
  for (const mode of ['raw', 'txn'] as const)
    expect(await contentOf(target, mode)).toEqual(await contentOf(source, mode))
})

it.each([
  { type: 'classic', first: ann, second: bob },
  { type: 'post-quantum', first: postQuantumAnn, second: postQuantumBob },
])('writes age files that each $type recipient can read, and restores a part of them', async ({ first, second }) => {
  for (const key of ['a', 'b', 'c']) await put(key, key)
  await backUp('full', { recipients: [first.recipient, second.recipient] })
  const range = { start: Buffer.from('b'), end: Buffer.from('c') }
  expect(await restored(at('full'), { identities: [second.identity], keyspace: 'DEFAULT', range })).toEqual({ b: 'b' })
  const decrypter = new Decrypter()
  decrypter.addIdentity(first.identity)
  expect(await decrypter.decrypt(await readFile(at('full/data-000001.skb')), 'text')).toMatch(/^STRATABK/)
})

it('reports a wrong key and damaged, missing or reordered files before it writes anything', async () => {
  await putMebibytes(4)
  await backUp('full', { ...toAnn, maxFileBytes: MiB(1) })
  await using target = await openNode()
  const expectError = (code: string, options = asAnn as object) =>
    expect(restoreCluster(target, at('full'), options)).rejects.toHaveProperty('code', code)
  await expectError('BACKUP_KEY', {})
  await expectError('BACKUP_KEY', { identities: [bob.identity] })
  const [first, second, manifestPath] = ['data-000001.skb', 'data-000002.skb', 'backup.json'].map((name) =>
    at(`full/${name}`),
  ) as [string, string, string]
  const [firstBytes, bytes, manifest] = [await readFile(first), await readFile(second), await readFile(manifestPath)]
  for (const offset of [0, 40, 100, 150, 180, KiB(100), bytes.length - 1]) {
    await writeFile(second, bytes.with(offset, bytes[offset]! ^ 1))
    await expectError('BACKUP_CORRUPTED')
  }
  await writeFile(second, bytes.subarray(0, -1))
  await expectError('BACKUP_CORRUPTED')
  await rm(second)
  await expectError('BACKUP_CORRUPTED')
  await rename(first, second)
  await writeFile(first, bytes)
  await expectError('BACKUP_CORRUPTED')
  // Also with a manifest that was changed to match.
  const { sha256: _, ...fields } = decodeChecksummedJson(manifestPath, manifest)
  const [one, two, ...rest] = fields.files as { name: string }[]
  const files = [{ ...two, name: one!.name }, { ...one, name: two!.name }, ...rest]
  await writeFile(manifestPath, encodeChecksummedJson({ ...fields, files }))
  await expectError('BACKUP_CORRUPTED')
  expect(await contentOf(target, 'txn')).toEqual({})
  await Promise.all([writeFile(first, firstBytes), writeFile(second, bytes), writeFile(manifestPath, manifest)])
  expect(await restoreCluster(target, at('full'), asAnn)).toMatchObject({ count: 64 })
})

it('resumes at the same timestamp, and only with the same keys', async () => {
  await putMebibytes(3)
  const reason = new Error('stop')
  await expect(backUp('full', { ...toAnn, signal: AbortSignal.abort(reason), mode: 'txn' })).rejects.toBe(reason)
  await put('later', '')
  for (const recipients of [undefined, [bob.recipient]])
    await expect(backUp('full', { recipients, mode: 'txn' })).rejects.toHaveProperty('code', 'BACKUP_RESUME')
  await backUp('full', { ...toAnn, maxFileBytes: MiB(1), mode: 'txn' })
  // As after a crash before the manifest was written.
  await rename(at('full/backup.json'), at('full/progress.json'))
  await backUp('full', { ...toAnn, mode: 'txn' })
  expect(await verifyBackup(at('full'), asAnn)).toMatchObject({ count: 48 })
})

it('never continues in clear text, and rejects a key for a backup that is not encrypted', async () => {
  await backUp('encrypted', toAnn)
  await backUp('clear', {})
  await expect(backUp('next', { since: at('encrypted') })).rejects.toHaveProperty('code', 'BACKUP_CHAIN')
  await expect(backUp('encrypted', { follow: true })).rejects.toHaveProperty('code', 'BACKUP_RESUME')
  await expect(backUp('clear', { follow: true, ...toAnn })).rejects.toHaveProperty('code', 'BACKUP_RESUME')
  await expect(verifyBackup(at('clear'), asAnn)).rejects.toHaveProperty('code', 'BACKUP_KEY')
})

it.each<[string, () => Promise<unknown>]>([
  ['options.recipients', () => backUp('x', { recipients: [] })],
  ['options.recipients', () => backUp('x', { recipients: [ann.recipient, postQuantumBob.recipient] })],
  ['options.recipients[0]', () => backUp('x', { recipients: [ann.identity] })],
  ['options.recipients[1]', () => backUp('x', { recipients: [ann.recipient, bob.recipient.slice(0, -1)] })],
  ['options.recipients', () => backUp('x', { ...toAnn, keyspace: 'DEFAULT', range: { start: Uint8Array.of(1) } })],
  ['options.identities', () => verifyBackup(root, { identities: ann.identity as never })],
  ['options.identities[0]', () => verifyBackup(root, { identities: [ann.identity.slice(0, -1)] })],
  ['options.identities[0]', () => verifyBackup(root, { identities: ['# empty'] })],
])('rejects an invalid %s without showing a private key', async (argument, call) => {
  const error = await call().catch((error) => error)
  expect(error).toMatchObject({ code: 'CORE_INVALID_ARGUMENT', argument })
  expect([String(error).includes(ann.identity.slice(16, 30)), await readdir(root)]).toEqual([false, []])
})

it.each([1, 2, 5, 20])('fails with the error of write %i to an encrypted file', async (failingCount) => {
  const fs = newDisk()
  const failure = new Error('disk full')
  let count = 0
  const open = async (path: string) => {
    const file = await fs.open(path, 'create-new')
    const append = file.append.bind(file)
    file.append = (chunks) => (++count === failingCount ? Promise.reject(failure) : append(chunks))
    return file
  }
  const write = async () => {
    const writer = await DataFileWriter.create({ fs: { open }, checksum }, '', 1, { ...toAnn, compress: false })
    try {
      for (let key = 0; key < 20; key++) await writer.add({ key: Uint8Array.of(key), value: new Uint8Array(KiB(64)) })
      await writer.finish()
    } finally {
      await writer.close()
    }
  }
  await expect(write()).rejects.toBe(failure)
})
