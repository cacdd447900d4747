// @module-tag long
import { randomBytes } from 'node:crypto'
import { FileLockedError } from '@stratakv/core'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import {
  canRunS3Server,
  credentials,
  type S3Server,
  startS3Proxy,
  startS3Server,
} from '../../../../conformance/src/s3-server.ts'
import { backUpCluster, pruneBackups, restoreCluster, verifyBackup } from '../../src/index.ts'
import { contentOf, follow, openNode, restored } from '../support/live-backup.ts'

const Bucket = 'backups'

describe.skipIf(!canRunS3Server)('backups in S3 (skipped without micromamba)', () => {
  let s3: S3Server
  beforeAll(async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', credentials.accessKeyId)
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', credentials.secretAccessKey)
    s3 = await startS3Server(Bucket)
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await s3?.[Symbol.asyncDispose]()
  })
  const url = (prefix: string) => `s3://${Bucket}/${prefix}?endpoint=${s3.endpoint}`

  it('restore from a chain with a multipart upload, but not if an object is damaged or missing', async () => {
    await using source = await openNode()
    for (let index = 0; index < 20; index++)
      await source.txn((txn) => txn.put(`key ${index}`, randomBytes(512 * 1024).toString('base64')))
    await backUpCluster(source, url('chain/full/'))
    const { ContentLength } = await s3.client.headObject({ Bucket, Key: 'chain/full/data-000001.skb' })
    expect(ContentLength).toBeGreaterThan(8 * 1024 ** 2)
    await source.txn((txn) => txn.delete('key 1'))
    await backUpCluster(source, url('chain/monday'), { since: `s3://${Bucket}/chain/full` })
    expect(await restored(url('chain/monday'))).toEqual(await contentOf(source, 'txn'))

    await using target = await openNode()
    const restore = () => restoreCluster(target, url('chain/monday'))
    const object = { Bucket, Key: 'chain/monday/log-000001/data-000001.skb' }
    const bytes = await (await s3.client.getObject(object)).Body!.transformToByteArray()
    for (const Body of [bytes.with(45, bytes[45]! ^ 1), new Uint8Array()]) {
      await s3.client.putObject({ ...object, Body })
      await expect(restore()).rejects.toMatchObject({ code: 'BACKUP_CORRUPTED', path: `s3://${Bucket}/${object.Key}` })
    }
    await s3.client.deleteObject(object)
    await expect(restore()).rejects.toThrow(/data-000001\.skb is corrupted: file is missing/)
    expect(await contentOf(target, 'txn')).toEqual({})
  })

  it('have one follower at a time, which takes over from one that was killed', async () => {
    await using source = await openNode()
    const first = follow(source, url('log'), { mode: 'raw', flushIntervalMs: 200 })
    await source.raw.put('key', '1')
    const start = await first.catchUp()
    await expect(follow(source, url('log'), { mode: 'raw' }).done).rejects.toThrow(FileLockedError)
    await first.stop()
    // This is what a killed follower leaves behind.
    await s3.client.putObject({ Bucket, Key: 'log/LOCK.log', Body: 'process 1 on elsewhere\n' })
    await source.raw.put('key', '2')
    const second = follow(source, url('log'), { mode: 'raw', flushIntervalMs: 200 })
    await second.catchUp()
    expect(await restored(url('log'), { to: start })).toEqual({ key: '1' })
    expect(await restored(url('log'))).toEqual({ key: '2' })
    await s3.client.putObject({ Bucket, Key: 'log/LOCK.log', Body: 'process 2 on elsewhere\n' })
    await expect(second.done).rejects.toThrow('is locked by process 2 on elsewhere')
  })

  it('are followed through an outage of S3 that outlasts the retries of a request, and are pruned', async () => {
    using proxy = await startS3Proxy(s3)
    await using source = await openNode()
    await backUpCluster(source, url('pruned/old'))
    const location = `s3://${Bucket}/pruned/live?endpoint=${proxy.endpoint}`
    const onRetry = vi.fn(() => (proxy.isDown = false))
    const follower = follow(source, location, { flushIntervalMs: 200, onRetry })
    await follower.catchUp()
    proxy.isDown = true
    await source.raw.put('key', 'during the outage')
    await follower.catchUp()
    await follower.stop()
    expect(onRetry).toHaveBeenCalled()
    await pruneBackups(url('pruned'), { keepSeconds: 1 })
    expect((await s3.client.listObjectsV2({ Bucket, Prefix: 'pruned/old/' })).Contents ?? []).toEqual([])
    expect(await restored(url('pruned/live'))).toEqual({ key: 'during the outage' })
  })

  it('report a wrong prefix and wrong credentials', async () => {
    await expect(verifyBackup(url('nothing'))).rejects.toHaveProperty('code', 'BACKUP_MISSING')
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'wrong')
    await expect(verifyBackup(url('nothing'))).rejects.toMatchObject({ code: 'BACKUP_S3', status: 403 })
  })
})
