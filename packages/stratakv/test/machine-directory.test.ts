import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { configSchema } from '@stratakv/server'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { MachineDirectory } from '../src/supervisor/machine-directory.ts'

let root: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'stratakv-machine-'))
})
afterEach(() => rm(root, { recursive: true }))

const logFile = '0000000000000001.raftlog'
const contents: Record<string, string> = {
  STRATAKV: '{"product":"stratakv","format":1,"engine":"rocksdb","clusterId":null,"parts":[],"crc32":"17a39d86"}\n',
  STORES: '{"host":"a","storeCount":1,"removing":{}}',
}

/** Creates the files, opens the machine's directory, and returns the files that it has afterwards. */
async function filesAfterOpen(...files: string[]): Promise<string[]> {
  for (const file of files) {
    await mkdir(dirname(join(root, file)), { recursive: true })
    await writeFile(join(root, file), contents[file.split('/').at(-1)!] ?? '')
  }
  const config = configSchema().complete({ 'storage.data-dir': `${root}/data`, 'raft-engine.dir': `${root}/log` })
  const logger = { debug() {}, info() {}, warn() {}, error() {} }
  await (await MachineDirectory.open(config, `${root}/data/node.toml`, logger)).release()
  const entries = await readdir(root, { recursive: true, withFileTypes: true })
  return entries
    .filter((entry) => entry.isFile() && !['LOCK', 'STORES'].includes(entry.name))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .sort()
}

it.each([
  ['from the start', ['data/STRATAKV', 'data/kv/a', `log/${logFile}`]],
  ['after the marker', ['data/STORES', 'data/store-1.new/STRATAKV', 'data/kv/a', `log/${logFile}`]],
  ['after the engine', ['data/STORES', 'data/store-1.new/STRATAKV', 'data/store-1.new/kv/a', `log/${logFile}`]],
  ['after the log', ['data/STORES', 'data/store-1.new/STRATAKV', 'data/store-1.new/kv/a', `log/store-1/${logFile}`]],
])('moves the files of a single node to the first store, %s', async (_, files) => {
  expect(await filesAfterOpen(...files, 'data/pd/a', 'data/node.toml')).toEqual([
    'data/node.toml',
    'data/pd/a',
    'data/store-1/STRATAKV',
    'data/store-1/kv/a',
    `log/store-1/${logFile}`,
  ])
})

it('finishes discarding stores after a crash', async () => {
  const files = ['data/store-1.deleting/a', 'log/store-1/a', 'data/store-2.removing-7/a', 'log/store-2/a']
  expect(await filesAfterOpen('data/STORES', ...files, 'data/store-2.removed-7/b')).toEqual([
    'data/store-2.removed-7.2/a',
    'data/store-2.removed-7/b',
    'log/store-2.removed-7.2/a',
  ])
})

it('rejects a directory with other files', async () => {
  await expect(filesAfterOpen('data/notes.txt')).rejects.toMatchObject({ code: 'SERVER_FOREIGN_DATA_DIRECTORY' })
})
