import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type LogFields, type Logger, noTelemetry, silentLogger } from '@stratakv/core'
import { createMemoryDisk, type MemoryDisk } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import { productVersion, StorageNode } from '@stratakv/server'
import { seededRandom, simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { openDataDirectory } from '../src/data-directory/data-directory.ts'
import { decodeMarker, encodeMarker, formatVersion, type Marker, readMarker } from '../src/data-directory/marker.ts'
import { type UpgradeStep, upgradeDirectory, upgradeSteps } from '../src/data-directory/upgrade.ts'
import { bytes } from './support/test-node.ts'

/** Markers as released versions have written them. Never change these strings: such directories exist. */
const golden = {
  1: '{"product":"stratakv","format":1,"engine":"level"}\n',
  2: '{"product":"stratakv","format":2,"engine":"level","clusterId":"7301584293846253569","createdBy":"0.1.0","lastOpenedBy":"0.2.0","crc32":"05adbea8"}\n',
  '2, before its first start was done':
    '{"product":"stratakv","format":2,"engine":"level","clusterId":null,"createdBy":"0.1.0","lastOpenedBy":null,"crc32":"0745222b"}\n',
  3: '{"product":"stratakv","format":3,"engine":"level","clusterId":"7301584293846253569","parts":["kv","pd","raft-engine"],"createdBy":"0.1.0","lastOpenedBy":"0.3.0","crc32":"3d5e61dd"}\n',
}
const markers: Record<keyof typeof golden, Marker> = {
  1: { format: 1, engine: 'level', clusterId: undefined, parts: [], createdBy: undefined, lastOpenedBy: undefined },
  2: {
    format: 2,
    engine: 'level',
    clusterId: 7301584293846253569n,
    parts: ['kv', 'pd'],
    createdBy: '0.1.0',
    lastOpenedBy: '0.2.0',
  },
  '2, before its first start was done': {
    format: 2,
    engine: 'level',
    clusterId: undefined,
    parts: [],
    createdBy: '0.1.0',
    lastOpenedBy: undefined,
  },
  3: {
    format: 3,
    engine: 'level',
    clusterId: 7301584293846253569n,
    parts: ['kv', 'pd', 'raft-engine'],
    createdBy: '0.1.0',
    lastOpenedBy: '0.3.0',
  },
}
const parts = ['kv', 'pd', 'raft-engine']
const nodeOf = (format: number) => join(import.meta.dirname, 'testdata', `format-${format}`)

async function put(disk: MemoryDisk, path: string, content: string): Promise<void> {
  const file = await disk.open(path, 'create')
  await file.truncate(0)
  await file.append([bytes(content)])
  await file.sync('all')
  await file.close()
  await disk.syncDirectory(path.slice(0, path.lastIndexOf('/')))
}

async function text(disk: MemoryDisk, path: string): Promise<string> {
  const file = await disk.open(path, 'read')
  const content = new Uint8Array(await file.sizeBytes())
  await file.readAt(content, 0)
  await file.close()
  return new TextDecoder().decode(content)
}

describe('the marker', () => {
  for (const [format, line] of Object.entries(golden)) {
    const marker = markers[format as unknown as keyof typeof golden]
    it(`of format ${format} still decodes correctly`, () => {
      expect(decodeMarker(bytes(line))).toEqual({ kind: 'marker', marker })
      if (marker.format > 1) expect(encodeMarker(marker)).toBe(line)
    })
  }

  it('detects every bit flip and truncation', () => {
    const line = bytes(golden[2])
    for (let bit = 0; bit < line.length * 8; bit++) {
      const flipped = line.slice()
      flipped[bit >> 3]! ^= 1 << (bit & 7)
      expect(decodeMarker(flipped).kind, `bit ${bit}`).toBe('corrupted')
    }
    for (let length = 0; length < line.length; length++) {
      expect(decodeMarker(line.subarray(0, length)).kind, `length ${length}`).toBe('corrupted')
    }
  })

  it('never decodes as a different marker, whatever the bytes', () => {
    const faultOptions = seededRandom(5)
    const line = bytes(golden[2])
    for (let round = 0; round < 20_000; round++) {
      const mutated = line.slice(0, faultOptions.uint32() % (line.length + 1))
      for (let flips = 1 + (faultOptions.uint32() % 4); flips > 0 && mutated.length > 0; flips--) {
        mutated[faultOptions.uint32() % mutated.length] = faultOptions.uint32()
      }
      const reading = decodeMarker(mutated)
      if (reading.kind === 'marker') expect(reading.marker).toEqual(markers[2])
    }
  })
})

const cityKey = { 1: 'raw:city', 2: 'city' }

describe('a directory of an older format', () => {
  const open = (fs: MemoryDisk, logger: Logger = silentLogger()) =>
    openDataDirectory({ fs, logger }, { path: '/srv/node', engine: 'level', version: '1.2.3' })

  async function oldDirectory(): Promise<{ readonly disk: MemoryDisk; readonly clusterId: bigint }> {
    const disk = createMemoryDisk({ random: seededRandom(3) })
    await disk.createDirectory('/srv/node')
    await disk.syncDirectory('/')
    await disk.syncDirectory('/srv')
    await put(disk, '/srv/node/STRATAKV', golden[1])
    await disk.createDirectory('/srv/node/kv')
    await put(disk, '/srv/node/kv/file', 'not looked into')
    const clock = simulatedClock({ unixMs: 1_790_000_000_000 })
    const pd = await openPlacementDriver(
      { fs: disk, clock, random: seededRandom(7), telemetry: noTelemetry() },
      { directory: '/srv/node/pd', clientUrls: ['http://127.0.0.1:2379'] },
    )
    await pd.close()
    await disk.syncDirectory('/srv/node')
    return { disk, clusterId: pd.id }
  }

  it('is upgraded when opened, with a log message', async () => {
    const { disk, clusterId } = await oldDirectory()
    const logged: [string, LogFields | undefined][] = []
    const directory = await open(disk, { ...silentLogger(), info: (message, fields) => logged.push([message, fields]) })
    expect(logged).toHaveLength(2)
    expect(logged[0]).toMatchObject([
      /older versions will no longer open it/,
      { directory: '/srv/node', from: 1, to: 2 },
    ])
    expect(logged[1]).toMatchObject([
      /older versions will no longer open it/,
      { directory: '/srv/node', from: 2, to: 3 },
    ])
    await directory.bindToCluster(clusterId, parts)
    await directory.release()
    expect(await readMarker(disk, '/srv/node')).toEqual({
      kind: 'marker',
      marker: { format: 3, engine: 'level', clusterId, parts, createdBy: undefined, lastOpenedBy: '1.2.3' },
    })
  })

  it('has the old or the new format after a power failure at any point, and the next start completes the upgrade', async () => {
    const { disk, clusterId } = await oldDirectory()
    const cuts: MemoryDisk[] = []
    const faultOptions = seededRandom(12)
    disk.onSync(() => {
      for (let cut = 0; cut < 20; cut++) cuts.push(disk.cloneAfterPowerFailure(faultOptions))
    })
    const directory = await open(disk)
    await disk.createDirectory('/srv/node/raft-engine')
    await put(disk, '/srv/node/raft-engine/file', 'a log')
    await disk.syncDirectory('/srv/node')
    await directory.bindToCluster(clusterId, parts)
    for (let cut = 0; cut < 20; cut++) cuts.push(disk.cloneAfterPowerFailure(faultOptions))
    await directory.release()
    const seen = new Set<string>()
    for (const cut of cuts) {
      const reading = await readMarker(cut, '/srv/node')
      expect(reading?.kind).toBe('marker')
      seen.add(JSON.stringify(reading, (_, value) => (typeof value === 'bigint' ? `${value}` : value)))
      const again = await open(cut)
      await cut.createDirectory('/srv/node/raft-engine')
      await again.bindToCluster(clusterId, parts)
      await again.release()
      expect(await text(cut, '/srv/node/STRATAKV')).toBe(await text(disk, '/srv/node/STRATAKV'))
    }
    // Every state was reached: old, after each of the two upgrade steps, and claimed.
    expect(seen.size).toBe(4)
  })

  for (const format of [1, 2] as const) {
    it(`written by a real format ${format} node opens with its data and cluster id`, () => opensWithItsData(format))
  }

  async function opensWithItsData(format: 1 | 2): Promise<void> {
    const parent = await mkdtemp(join(tmpdir(), 'stratakv-format-'))
    const dataDir = join(parent, 'data')
    await cp(nodeOf(format), dataDir, { recursive: true })
    const left = await readFile(join(dataDir, 'STRATAKV'))
    const before = decodeMarker(left)
    {
      await using node = await StorageNode.open({ dataDir })
      const value = await node.storage.raw.get({ context: { kv: { regionId: 2 } }, key: bytes(cityKey[format]) })
      expect(new TextDecoder().decode(value)).toBe('Ulm')
      await node.storage.raw.put({ context: { kv: { regionId: 2 } }, key: bytes('since'), value: bytes('then') })
      expect(decodeMarker(await readFile(join(dataDir, 'STRATAKV')))).toEqual({
        kind: 'marker',
        marker: {
          format: formatVersion,
          engine: 'level',
          clusterId: node.clusterId,
          parts,
          createdBy: before.kind === 'marker' ? before.marker.createdBy : 'corrupted',
          lastOpenedBy: productVersion,
        },
      })
    }
    // Repeat with the original marker, as if the start had crashed just before replacing it.
    await writeFile(join(dataDir, 'STRATAKV'), left)
    {
      await using node = await StorageNode.open({ dataDir })
      const value = await node.storage.raw.get({ context: { kv: { regionId: 2 } }, key: bytes('since') })
      expect(new TextDecoder().decode(value)).toBe('then')
    }
    // From now on the Raft log is required.
    await rm(join(dataDir, 'raft-engine'), { recursive: true })
    await expect(StorageNode.open({ dataDir })).rejects.toThrow(/raft-engine is missing/)
    await rm(parent, { recursive: true })
  }
})

describe('upgrade steps', () => {
  it('lead to the current format without a gap', () => {
    expect(upgradeSteps.map(({ from }) => from)).toEqual(Array.from({ length: formatVersion - 1 }, (_, at) => at + 1))
  })

  it('all run in order despite interruptions, in a chain that moves files', async () => {
    const move =
      (from: string, to: string): UpgradeStep['run'] =>
      async ({ fs, directory }, marker) => {
        // The step is idempotent: a second run finds the file already moved.
        if ((await fs.stat(`${directory}/${from}`)) !== undefined)
          await fs.rename(`${directory}/${from}`, `${directory}/${to}`)
        await fs.syncDirectory(directory)
        return { ...marker, format: marker.format + 1 }
      }
    const steps: UpgradeStep[] = [
      { from: 1, name: 'not for this directory', run: () => Promise.reject(new Error('it is past that')) },
      { from: 2, name: 'a to b', run: move('a', 'b') },
      { from: 3, name: 'b to c', run: move('b', 'c') },
    ]
    const disk = createMemoryDisk({ random: seededRandom(4) })
    await disk.createDirectory('/node')
    await disk.syncDirectory('/')
    await put(disk, '/node/STRATAKV', golden[2])
    await put(disk, '/node/a', 'content')
    const cuts: MemoryDisk[] = []
    const faultOptions = seededRandom(13)
    disk.onSync(() => {
      for (let cut = 0; cut < 20; cut++) cuts.push(disk.cloneAfterPowerFailure(faultOptions))
    })
    const upgrade = (fs: MemoryDisk, marker: Marker) =>
      upgradeDirectory({ fs, logger: silentLogger() }, '/node', marker, steps)
    expect(await upgrade(disk, markers[2])).toEqual({ ...markers[2], format: 4 })
    expect(await text(disk, '/node/c')).toBe('content')
    const formats = new Set<number>()
    for (const cut of cuts) {
      const reading = (await readMarker(cut, '/node'))!
      // These formats belong to a future version, but their numbers must still be readable.
      const format = reading.kind === 'marker' ? reading.marker.format : reading.kind === 'too-new' ? reading.format : 0
      formats.add(format)
      expect(await upgrade(cut, { ...markers[2], format })).toEqual({ ...markers[2], format: 4 })
      expect(await text(cut, '/node/c')).toBe('content')
    }
    expect([...formats].sort()).toEqual([2, 3, 4])
  })
})
