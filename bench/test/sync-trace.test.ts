import { expect, it } from 'vitest'
import { syncsPerResponse } from '../src/embedded/sync-trace.ts'

it('counts syncs and synchronous writes before each response, but no buffered write', () => {
  const trace = `10 openat(AT_FDCWD, "log", O_RDWR|O_DSYNC|O_CLOEXEC) = 5
11 pwrite64(5, "a", 1, 0) = 1
11 fdatasync(6) = 0
10 write(1, "null\\n", 5) = 5
10 close(5) = 0
10 openat(AT_FDCWD, "data", O_RDWR|O_CLOEXEC) = 5
11 pwrite64(5, "a", 1, 0) = 1
10 write(1, "null\\n", 5) = 5
`
  expect(syncsPerResponse(trace)).toEqual([2, 0])
})
