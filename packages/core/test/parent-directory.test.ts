import { parentDirectory } from '@stratakv/core/internal'
import { expect, it, vi } from 'vitest'

it.each([
  ['win32', 'C:\\data\\raft', 'C:\\data'],
  ['win32', 'C:\\data/raft', 'C:\\data'],
  ['win32', 'C:\\data', 'C:\\'],
  ['win32', 'C:\\', 'C:\\'],
  ['linux', '/data/a\\b', '/data'],
] as const)('on %s, the parent of %s is %s', (platform, path, parent) => {
  using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform)
  expect(parentDirectory(path)).toBe(parent)
})
