// @module-tag long
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { bundleCli } from './support/command-bundle.ts'
import { anyPorts, NodeProcess } from './support/node-process.ts'

it('`stratakv dashboard token` prints and rotates the access token', async () => {
  const command = await bundleCli()
  await using node = await NodeProcess.start({
    command,
    flags: [...anyPorts, '--memory', '--status-addr', '0.0.0.0:0'],
  })
  const run = async (...words: string[]) =>
    (await promisify(execFile)(process.execPath, [command, ...words, '--pd', node.pd])).stdout.trim()
  const shown = new URL(/dashboard +(\S+)/.exec(node.banner)![1]!)
  const token = await run('dashboard', 'token')
  expect(token).toMatch(/^[0-9a-f]{32}$/)
  expect(shown.searchParams.get('token')).toBe(token)
  const statusWith = async (text: string) => {
    const headers = { authorization: `Bearer ${text}` }
    return (await fetch(new URL('/locks', shown), { headers })).status
  }
  expect(await statusWith(token)).toBe(200)
  // Other commands fetch the token automatically.
  expect(await run('locks')).toBe('No locks and no lock waits.')
  const next = await run('dashboard', 'token', '--new')
  expect(next).not.toBe(token)
  expect(await statusWith(next)).toBe(200)
  expect(await statusWith(token)).toBe(401)
})
