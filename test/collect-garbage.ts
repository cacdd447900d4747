import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll } from 'vitest'

setFlagsFromString('--expose-gc')

// Node reports a leaked FileHandle only after it has been collected.
afterAll(async () => {
  runInNewContext('gc')()
  await setImmediate()
})
