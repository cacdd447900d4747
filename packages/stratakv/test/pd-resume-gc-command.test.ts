// @module-tag long
import { expect, it } from 'vitest'
import { serveTestNode } from '../../server/test/support/test-node.ts'
import { bundleCli } from './support/command-bundle.ts'
import { NodeProcess } from './support/node-process.ts'

it('doctor reports the safe point of a departed TiDB until built-in GC is resumed', async () => {
  const command = await bundleCli()
  const warnings: string[] = []
  const ignore = () => {}
  const logger = { debug: ignore, info: ignore, warn: (message: string) => void warnings.push(message), error: ignore }
  await using served = await serveTestNode({}, { logger })
  const run = (subcommand: string, ...flags: string[]) =>
    NodeProcess.run({ command, subcommand, flags: [...flags, '--pd', served.endpoints.pd] })
  const records = served.node.store.records!
  const name = '/tidb/server/info/1'
  await records.replace(
    name,
    0,
    JSON.stringify({ version: '8.0.11-TiDB-v7.5.0', ip: '127.0.0.1', listening_port: 4000 }),
  )
  expect(warnings).toContainEqual(expect.stringContaining('untested TiDB version'))
  expect(await run('pd', 'resume-gc')).toMatchObject({ code: 1, stderr: expect.stringContaining('127.0.0.1:4000') })

  await records.replace(name, (await records.read(name))[0]!.revision, undefined)
  const report = expect.stringMatching(/GC_ABANDONED.*stratakv pd resume-gc/s)
  expect(await run('doctor')).toMatchObject({ code: 1, stdout: report })
  expect(await run('pd', 'resume-gc')).toMatchObject({ code: 0 })
  expect(await run('doctor')).toMatchObject({ code: 0 })
})
