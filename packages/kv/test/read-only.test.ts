import { InvalidArgumentError } from '@stratakv/core'
import { open } from '@stratakv/kv'
import { expect, it } from 'vitest'
import { temporaryDirectory } from './support/opener.ts'

it('rejects the options of expiry sweeps, which a reader never runs', async () => {
  await expect(open(temporaryDirectory(), { readOnly: true, sweepIntervalMs: 5 })).rejects.toThrow(InvalidArgumentError)
})

it('continues a watch when it hands the directory over to the application', async () => {
  const directory = temporaryDirectory()
  const first = await open(directory)
  const { timestamp } = await first.snapshot()
  await first.set(['a'], 1)
  await first.close()
  await using reader = await open(directory, { readOnly: true })
  const watch = reader.watch(['a'], { from: timestamp })[Symbol.asyncIterator]()
  expect((await watch.next()).value).toMatchObject({ value: 1 })
  await using application = await open(directory, { config: { 'gc.life-time': '24h' } })
  await application.set(['a'], 2)
  expect((await watch.next()).value).toMatchObject({ value: 2 })
})
