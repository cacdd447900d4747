// @module-tag long
import { apiVersionRecord, restoreRecords } from '@stratakv/cluster-records'
import { expect, it } from 'vitest'
import { serveTestNode } from '../../server/test/support/test-node.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'

it('doctor reports a malformed record until it is removed, and no other record can be removed', async () => {
  const command = await bundleCli()
  await using served = await serveTestNode({})
  const run = (subcommand: string, ...flags: string[]) =>
    NodeProcess.run({ command, subcommand, flags: [...flags, '--pd', served.endpoints.pd] })
  const records = served.node.store.records!
  const { name } = restoreRecords.of('a1')
  await records.replace(name, 0, 'damaged')

  const report = expect.stringMatching(/RECORD_MALFORMED.*restores.a1.*remove-record/s)
  expect(await run('doctor')).toMatchObject({ code: 1, stdout: report })
  expect(await run('pd', 'remove-record', name)).toMatchObject({ code: 0, stdout: expect.stringContaining('damaged') })
  expect(await run('doctor')).toMatchObject({ code: 0 })

  expect(await run('pd', 'remove-record', apiVersionRecord.name)).toMatchObject({ code: 1 })
  expect(await apiVersionRecord.read(records)).toBeDefined()
})
