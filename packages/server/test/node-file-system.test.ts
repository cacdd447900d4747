// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Logger } from '@stratakv/core'
import { findNativeFileSystem } from '@stratakv/file-io-native'
import { ConfigValueError, configSchema, DataDirectoryInUseError, type IoBackend, StorageNode } from '@stratakv/server'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type NativeBackendLoader, openNodeFileSystem } from '../src/parts/node-file-system.ts'
import { bytes } from './support/test-node.ts'

function capturedLog(): { logger: Logger; lines: string[] } {
  const lines: string[] = []
  const logAt = (level: string) => (message: string, fields?: object) => {
    lines.push(`${level} ${message} ${JSON.stringify(fields)}`)
  }
  return { logger: { debug: logAt('debug'), info: logAt('info'), warn: logAt('warn'), error: logAt('error') }, lines }
}

const absent: NativeBackendLoader = async () => ({ unavailableReason: 'there is no binary for this machine' })

/** A stub disk that records which backend was requested and whether it was closed. */
function present(fallbackReason?: string): { find: NativeBackendLoader; events: string[] } {
  const events: string[] = []
  const find: NativeBackendLoader = async (backend) => {
    events.push(`open ${backend}`)
    const fs = { close: async () => void events.push('close') } as unknown as Awaited<
      ReturnType<typeof openNodeFileSystem>
    >['fs'] & { close(): Promise<void> }
    return { fs, backend: fallbackReason === undefined ? backend : 'native', fallbackReason }
  }
  return { find, events }
}

describe('storage.io-backend', () => {
  it('accepts five values, and lists them in errors', () => {
    const rejection = (() => {
      try {
        configSchema().check(new Map([['storage.io-backend', 'io_uring']]))
        return undefined
      } catch (error) {
        return error
      }
    })()
    expect(rejection).toBeInstanceOf(ConfigValueError)
    expect(rejection).toMatchObject({ key: 'storage.io-backend', got: '"io_uring"' })
    for (const backend of ['auto', 'node', 'native', 'native-direct', 'native-uring'])
      expect((rejection as ConfigValueError).expected).toContain(`"${backend}"`)
  })

  it('auto selects native if available, otherwise node with the reason', async () => {
    const [withNative, withoutNative] = [capturedLog(), capturedLog()]
    const { find, events } = present()
    const disk = await openNodeFileSystem('auto', { logger: withNative.logger, loadNativeBackend: find })
    expect(withNative.lines).toEqual([])
    disk.logBackend()
    await disk.close()
    expect(events).toEqual(['open native', 'close'])
    expect(withNative.lines).toEqual(['info file I/O backend {"backend":"native"}'])

    ;(await openNodeFileSystem('auto', { logger: withoutNative.logger, loadNativeBackend: absent })).logBackend()
    expect(withoutNative.lines).toEqual([
      'info file I/O backend {"backend":"node","reason":"there is no binary for this machine"}',
    ])
  })

  it('an explicitly requested backend that is unavailable fails startup, with the build command', async () => {
    for (const backend of ['native', 'native-direct', 'native-uring'] as const) {
      const { logger, lines } = capturedLog()
      const rejection = await openNodeFileSystem(backend, { logger, loadNativeBackend: absent }).catch(
        (error: unknown) => error,
      )
      expect(rejection).toHaveProperty('code', 'SERVER_IO_BACKEND_UNAVAILABLE')
      expect((rejection as Error).message).toMatch(/storage\.io-backend.*no binary.*npm run build:native/)
      expect(lines).toEqual([])
    }
  })

  it('node does not load the native backend', async () => {
    const { logger, lines } = capturedLog()
    const { find, events } = present()
    ;(await openNodeFileSystem('node', { logger, loadNativeBackend: find })).logBackend()
    expect(events).toEqual([])
    expect(lines).toEqual([expect.stringContaining('"backend":"node"')])
  })

  it('warns when the kernel does not support the requested backend', async () => {
    const { logger, lines } = capturedLog()
    const { find } = present('io_uring is unavailable: EPERM')
    ;(await openNodeFileSystem('native-uring', { logger, loadNativeBackend: find })).logBackend()
    expect(lines).toEqual(['warn file I/O backend {"backend":"native","reason":"io_uring is unavailable: EPERM"}'])
  })
})

/** The tests must pass with or without the native binary. */
const installed = findNativeFileSystem()
await installed?.close()

describe('a node', () => {
  let dataDir: string
  beforeEach(async () => {
    dataDir = await mkdtemp(join(tmpdir(), 'stratakv-disk-'))
  })
  afterEach(() => rm(dataDir, { recursive: true }))

  const anyPort = '127.0.0.1:0'
  const addresses = { 'server.addr': anyPort, 'embedded-pd.addr': anyPort }
  const open = (backend: IoBackend, logger: Logger) =>
    StorageNode.open({ dataDir, logger, config: { ...addresses, 'storage.io-backend': backend } })

  it('keeps its data across backends, locks out other backends, and logs its backend when serving', async () => {
    const backends: IoBackend[] = ['auto', 'node', 'native', 'native-direct', 'native-uring']
    const { logger, lines } = capturedLog()
    let opened = 0
    for (const backend of backends) {
      if (installed === undefined && backend.startsWith('native')) {
        await expect(open(backend, logger)).rejects.toHaveProperty('code', 'SERVER_IO_BACKEND_UNAVAILABLE')
        continue
      }
      const node = await open(backend, logger)
      await node.serve()
      for (let earlier = 0; earlier < opened; earlier++)
        expect(await node.raw.get(bytes(`k${earlier}`))).toEqual(bytes('v'))
      await node.raw.put(bytes(`k${opened++}`), bytes('v'))
      await expect(open(backend === 'node' ? 'auto' : 'node', logger)).rejects.toBeInstanceOf(DataDirectoryInUseError)
      await node.close()
    }
    expect(opened).toBe(installed === undefined ? 2 : backends.length)
    expect(lines.filter((line) => line.includes('file I/O backend')).length).toBe(opened)
  })
})
