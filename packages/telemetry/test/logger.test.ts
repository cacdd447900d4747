import fs, {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withComponent } from '@stratakv/core/internal'
import { flushPromises, simulatedClock } from '@stratakv/testkit'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { expiredBackups, LogFileError } from '../src/log-file.ts'
import { formatLogTime, formatTextLine } from '../src/log-line.ts'
import { pinoLogger } from '../src/pino-logger.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'log-'))
})
afterEach(() => rm(directory, { recursive: true }))

const startMs = Date.UTC(2026, 10, 25, 22, 28, 14, 123)
const clock = simulatedClock({ unixMs: startMs })
const timePattern = String.raw`\d{4}/\d\d/\d\d \d\d:\d\d:\d\d\.\d{3} [+-]\d\d:\d\d`

describe('pinoLogger', () => {
  it('names the innermost component', async () => {
    const path = join(directory, 'log')
    const fd = openSync(path, 'w')
    const logger = pinoLogger({ clock }, { level: 'info', format: 'text', output: { fd } })
    withComponent(withComponent(logger, 'raftstore'), 'gc').info('done', { keys: 1 })
    await logger.flush()
    closeSync(fd)
    expect(readFileSync(path, 'utf8')).toMatch(/ \[INFO\] \[gc\] \[done\] \[keys=1\]\n$/)
  })

  it('accepts standard error, but no other descriptor, if fstat fails', () => {
    const fstat = vi.spyOn(fs, 'fstatSync').mockImplementation(() => {
      throw new Error('EBADF')
    })
    syncBuiltinESMExports()
    onTestFinished(() => {
      fstat.mockRestore()
      syncBuiltinESMExports()
    })
    const createOn = (fd: number) => () => pinoLogger({ clock }, { level: 'info', format: 'text', output: { fd } })

    expect(createOn(2)).not.toThrow()
    expect(fstat).toHaveBeenCalledWith(2)
    expect(createOn(99)).toThrow('EBADF')
  })

  it.each(['json', 'text'] as const)("writes TiKV's line (%s)", async (format) => {
    const path = join(directory, 'log')
    const fd = openSync(path, 'w')
    const logger = pinoLogger({ clock }, { level: 'info', format, output: { fd } })
    logger.debug('below the level')
    logger.warn('low on space', { availableBytes: 7, clusterId: 7301584293846253569n, path: '/srv/a b' })
    await logger.flush()
    const line = readFileSync(path, 'utf8')
    expect(line).toMatch(
      format === 'json'
        ? new RegExp(
            `^\\{"level":"WARN","time":"${timePattern}","component":"server","availableBytes":7,"clusterId":"7301584293846253569","path":"/srv/a b","message":"low on space"\\}\\n$`,
          )
        : new RegExp(
            `^\\[${timePattern}\\] \\[WARN\\] \\[server\\] \\["low on space"\\] \\[availableBytes=7\\] \\[clusterId=7301584293846253569\\] \\[path="/srv/a b"\\]\\n$`,
          ),
    )
    closeSync(fd)
  })

  it.runIf(process.platform === 'linux').each(['json', 'text'] as const)(
    'drops lines on a full disk without crashing (%s)',
    async (format) => {
      const fd = openSync('/dev/full', 'w')
      expect(() => writeSync(fd, 'x')).toThrow('ENOSPC')
      const logger = pinoLogger({ clock }, { level: 'info', format, output: { fd } })
      logger.warn('disk space is below storage.reserve-space')
      logger.error('once more')
      await flushPromises()
      closeSync(fd)
    },
  )
})

describe('a text line', () => {
  it('quotes only values that need it', () => {
    const line = (message: string, fields = {}) => formatTextLine('T', 'INFO', 'server', message, fields)
    expect(line('Welcome')).toBe('[T] [INFO] [server] [Welcome]\n')
    expect(line('two\nlines')).toBe('[T] [INFO] [server] ["two\\nlines"]\n')
    expect(line('m', { a: '', b: 'x=y', c: '[z]', d: 'say "hi"', e: { deep: [1] }, f: null, 'g h': true })).toBe(
      '[T] [INFO] [server] [m] [a=""] [b="x=y"] [c="[z]"] [d="say \\"hi\\""] [e="{\\"deep\\":[1]}"] [f=null] ["g h"=true]\n',
    )
  })

  it('shows local time with its UTC offset', () => {
    const shown = /^(\d{4})\/(\d\d)\/(\d\d) (\d\d):(\d\d):(\d\d)\.(\d{3}) ([+-])(\d\d):(\d\d)$/.exec(
      formatLogTime(startMs),
    )!
    const [, year, month, day, hours, minutes, seconds, ms, sign, offsetHours, offsetMinutes] = shown
    const iso = `${year}-${month}-${day}T${hours}:${minutes}:${seconds}.${ms}${sign}${offsetHours}:${offsetMinutes}`
    expect(Date.parse(iso)).toBe(startMs)
  })
})

describe('a log file', () => {
  const path = () => join(directory, 'logs', 'tikv.log')
  const fileLogger = (limits: Partial<{ maxSizeBytes: number; maxDays: number; maxBackupCount: number }>) =>
    pinoLogger(
      { clock },
      {
        level: 'info',
        format: 'text',
        output: { path: path(), maxSizeBytes: 0, maxDays: 0, maxBackupCount: 0, ...limits },
      },
    )
  /** Logs the messages with a new logger, as after a restart. */
  async function logOnce(limits: Parameters<typeof fileLogger>[0], ...messages: string[]): Promise<void> {
    const logger = fileLogger(limits)
    for (const message of messages) logger.info(message)
    await logger.flush()
  }
  const numbered = (count: number) => Array.from({ length: count }, (_, index) => `line ${index}`)
  const lines = (name: string) =>
    readFileSync(join(directory, 'logs', name), 'utf8')
      .trimEnd()
      .split('\n')

  it('is created with its directory, and appended to after a restart', async () => {
    await logOnce({}, 'first')
    await logOnce({}, 'second')
    expect(lines('tikv.log')).toHaveLength(2)
  })

  it('is rotated with a timestamp before it exceeds its size, without losing or splitting lines', async () => {
    await logOnce({ maxSizeBytes: 300 }, ...numbered(40))
    const names = readdirSync(join(directory, 'logs'))
    expect(names.length).toBeGreaterThan(5)
    for (const name of names) expect(name).toMatch(/^tikv(-2026-11-25T22-28-14\.\d{3})?\.log$/)
    const logged = names
      .sort((left, right) => (left === 'tikv.log' ? 1 : right === 'tikv.log' ? -1 : left < right ? -1 : 1))
      .flatMap(lines)
      .map((line) => /line \d+/.exec(line)![0])
    expect(logged).toEqual(numbered(40))
  })

  it('counts the bytes of an earlier run, and writes an oversized line whole', async () => {
    await logOnce({ maxSizeBytes: 300 }, 'x'.repeat(1000))
    await logOnce({ maxSizeBytes: 300 }, 'next')
    expect(lines('tikv.log')).toHaveLength(1)
    expect(readdirSync(join(directory, 'logs'))).toHaveLength(2)
  })

  it('keeps at most the configured number of backups', async () => {
    await logOnce({ maxSizeBytes: 200, maxBackupCount: 2 }, ...numbered(20))
    expect(readdirSync(join(directory, 'logs'))).toHaveLength(3)
  })

  it('keeps logging when rotation fails, and rotates again once it can', async () => {
    const logger = fileLogger({ maxSizeBytes: 200 })
    logger.info('first')
    await logger.flush()
    const [logs, moved] = [join(directory, 'logs'), join(directory, 'moved')]
    renameSync(logs, moved)
    // A file has replaced the directory, so the log can be neither renamed nor recreated.
    writeFileSync(logs, '')
    for (let index = 0; index < 10; index++) logger.info(`line ${index}`)
    await logger.flush()
    expect(readFileSync(join(moved, 'tikv.log'), 'utf8').trimEnd().split('\n')).toHaveLength(11)
    rmSync(logs)
    renameSync(moved, logs)
    for (let index = 10; index < 20; index++) logger.info(`line ${index}`)
    await logger.flush()
    expect(readdirSync(logs).flatMap(lines)).toHaveLength(21)
    expect(readdirSync(logs).length).toBeGreaterThan(2)
  })

  it('that cannot be opened is reported with its config key', () => {
    writeFileSync(join(directory, 'logs'), 'a file where the directory should be')
    expect(() => fileLogger({})).toThrow(LogFileError)
    expect(() => fileLogger({})).toThrow(/log\.file\.filename: cannot write .*tikv\.log: E/)
  })

  it('expires backups by age and count, and ignores other files', () => {
    const files = [
      'tikv.log',
      'tikv-2026-11-25T22-28-14.123.log',
      'tikv-2026-11-24T00-00-00.000.log',
      'tikv-2026-11-20T00-00-00.000.log',
      'tikv-2026-11-20T00-00-00.000.log.gz',
      'tikv-notes.log',
      'other-2020-01-01T00-00-00.000.log',
    ]
    const expired = (maxDays: number, maxBackupCount: number) =>
      expiredBackups(files, { path: '/logs/tikv.log', maxSizeBytes: 0, maxDays, maxBackupCount }, startMs)
    expect(expired(0, 0)).toEqual([])
    expect(expired(3, 0)).toEqual(['tikv-2026-11-20T00-00-00.000.log'])
    expect(expired(0, 1)).toEqual(['tikv-2026-11-24T00-00-00.000.log', 'tikv-2026-11-20T00-00-00.000.log'])
    expect(expired(1, 2)).toEqual(['tikv-2026-11-24T00-00-00.000.log', 'tikv-2026-11-20T00-00-00.000.log'])
  })
})
