// @module-tag slow
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'

const lineCount = 30_000
const root = join(import.meta.dirname, '../../..')

/** Starts a process that logs about 3 MiB to its standard error, which nobody reads. Resolves when it has done so. */
async function startLogging(afterwards: string) {
  const script = `
    import { spawnSync } from 'node:child_process'
    import { systemClock } from '@stratakv/core'
    import { pinoLogger } from '@stratakv/telemetry'
    const logger = pinoLogger({ clock: systemClock() }, { level: 'info', format: 'json', output: { fd: 2 } })
    logger.info('0')
    // Starting a child process makes the shared pipe blocking.
    spawnSync('true', { stdio: 'inherit' })
    for (let line = 1; line < ${lineCount}; line++) logger.info(String(line))
    console.log('not blocked')
    ${afterwards}`
  const args = ['--conditions=stratakv-source', '--import', './test/run-typescript.mjs', '--input-type=module']
  const child = spawn(process.execPath, [...args, '--eval', script], { cwd: root })
  await once(child.stdout, 'data')
  return child
}

function parse(log: string) {
  const lines = log.split('\n').flatMap((line) => (line.startsWith('{') ? [JSON.parse(line)] : []))
  const numbers = lines.map(({ message }) => Number(message)).filter((number) => !Number.isNaN(number))
  return { numbers, droppedCount: lines.reduce((sum, { count = 0 }) => sum + count, 0) }
}

describe.skipIf(process.platform === 'win32')('a process whose log is not read', () => {
  it('later writes the newest lines in order, and counts the others', async () => {
    const child = await startLogging('process.stdin.resume()')
    let log = ''
    child.stderr.on('data', (chunk) => {
      log += chunk
    })
    await expect.poll(() => log.slice(-200)).toMatch(/were dropped"}\n$/)
    child.stdin.end()

    const { numbers, droppedCount } = parse(log)
    expect(numbers.at(-1)).toBe(lineCount - 1)
    expect(numbers).toEqual(numbers.toSorted((left, right) => left - right))
    expect(droppedCount).toBeGreaterThan(0)
    expect(numbers.length + droppedCount).toBe(lineCount)
  })

  it('writes its last lines when it crashes, if they are read by then', async () => {
    const child = await startLogging(
      `process.stdin.once('data', () => { logger.error('last words'); throw new Error('crash') })`,
    )
    const log = text(child.stderr)
    child.stdin.write('go')
    expect(await log).toContain('last words')
  })

  it('exits although nobody ever reads', async () => {
    const child = await startLogging('process.exitCode = 7')
    expect(await once(child, 'exit')).toEqual([7, null])
  })
})
