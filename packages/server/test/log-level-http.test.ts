import { closeSync, openSync, readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { HttpHandler } from '@stratakv/core'
import { silentLogger } from '@stratakv/core'
import { pinoLogger } from '@stratakv/telemetry'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { withPdLogLevelHandler } from '../src/http/log-level-http.ts'

/** Sends what `pd-ctl log LEVEL` sends. */
async function send(handle: HttpHandler, body: string, method = 'POST', path = '/pd/api/v1/admin/log') {
  const response = await handle({ method, path, query: new URLSearchParams(), body })
  return response?.status
}

it('changes the log level of a running node', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'log-level-'))
  const path = join(directory, 'log')
  const fd = openSync(path, 'w')
  const logger = pinoLogger({ clock: simulatedClock() }, { level: 'info', format: 'text', output: { fd } })
  const handle = withPdLogLevelHandler(logger, () => undefined)
  logger.debug('hidden at info')
  expect(await send(handle, '"debug"')).toBe(200)
  logger.debug('shown')

  expect(await send(handle, '"loud"'), 'an unknown level').toBe(400)
  expect(await send(handle, 'debug'), 'invalid JSON').toBe(400)
  expect(await send(handle, '', 'GET')).toBe(405)

  expect(await send(handle, '{"log.level": "error"}', 'POST', '/pd/api/v1/config')).toBe(200)
  const otherKey = '{"leader-schedule-limit": 4}'
  expect(await send(handle, otherKey, 'POST', '/pd/api/v1/config'), 'left to the next handler').toBe(undefined)
  logger.warn('hidden at error')
  await logger.flush()
  expect(readFileSync(path, 'utf8')).toMatch(/^\[.*\[DEBUG\].*\[shown\]\n$/)
  closeSync(fd)
  await rm(directory, { recursive: true })
})

it("fails when the embedding application's logger has no setLevel", async () => {
  expect(
    await send(
      withPdLogLevelHandler(silentLogger(), () => undefined),
      '"debug"',
    ),
  ).toBe(501)
})
