import { bytesCodec } from '@stratakv/kv'
import { expect, it } from 'vitest'
import { collect, openDatabase } from './open-database.ts'

it('gives a codec its own bytes, although the store is in the same process', async () => {
  const { db } = await openDatabase()
  const blobs = db.subspace(['blobs'], { codec: bytesCodec })
  const values = Array.from({ length: 20 }, (_, index) => new Uint8Array(index % 2 === 0 ? 3 : 300).fill(index + 1))
  await blobs.import(values.map((value, index) => ({ key: [index], value })))
  for (const reverse of [false, true]) {
    for await (const { value } of blobs.list([], { reverse })) value.fill(0)
    await blobs.transaction(async (tx) => {
      for await (const { value } of tx.list([], { reverse })) value.fill(0)
    })
  }
  expect((await collect(blobs.list())).map(({ value }) => [...value])).toEqual(values.map((value) => [...value]))
})
