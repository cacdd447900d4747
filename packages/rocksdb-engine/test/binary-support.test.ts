import { expect, it, vi } from 'vitest'
import { checkRocksdbAvailable } from '../src/availability.ts'
import { explainLoadFailure, type Host } from '../src/binary-support.ts'

const debian: Host = { platform: 'linux', arch: 'x64', isMusl: false }
const missing = Object.assign(new Error('Cannot find module'), { code: 'MODULE_NOT_FOUND' })
const lacking = (version: string) => new Error(`version \`${version}' not found (required by rocksdb-js.node)`)

it.each<[string, Partial<Host>, Error, RegExp]>([
  ['omitted optional dependencies', { platform: 'win32' }, missing, /not installed.*win32-x64@/],
  ['musl, also if the binary is missing', { isMusl: true }, missing, /has musl$/],
  ['an old libstdc++', {}, lacking('GLIBCXX_3.4.30'), /libstdc\+\+ of GCC 12/],
  ['an old glibc', {}, lacking('GLIBC_2.33'), /glibc 2\.34/],
  ['an old macOS', { platform: 'darwin' }, new Error('Symbol not found: x\n  Expected in: y'), /macOS 26.*in: y$/],
  ['another CPU', { arch: 's390x' }, missing, /no binary for linux-s390x$/],
  ['anything else', {}, new Error('file too short\n'), /^file too short$/],
])('gives the reason for %s', (_name, host, cause, reason) => {
  expect(explainLoadFailure(cause, { ...debian, ...host })).toMatch(reason)
})

it('rejects a path on Windows that RocksDB would misread', () => {
  using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  expect(() => checkRocksdbAvailable('José/data')).toThrow(/only ASCII paths, not .*José/)
})
