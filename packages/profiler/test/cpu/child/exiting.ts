// Calls process.exit during a recording. Prints the number of V8's sampling threads before the call and at the very end.
import { readdirSync, readFileSync, writeSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemRandom } from '@stratakv/core'
import { openCpuSampler } from '../../../src/cpu/cpu-sampler.ts'

function isSampling(threadId: string): boolean {
  try {
    return readFileSync(`/proc/self/task/${threadId}/comm`, 'utf8').startsWith('v8:Prof')
  } catch {
    return false
  }
}

const countThreads = () => readdirSync('/proc/self/task').filter(isSampling).length
const sampler = await openCpuSampler(systemRandom(), 100)
sampler.begin()
while (countThreads() === 0) await sleep(1)
const before = countThreads()
process.on('exit', () => {
  // Linux lists a thread for a moment after it was joined.
  for (let attempt = 0; attempt < 10_000 && countThreads() > 0; attempt++);
  writeSync(1, JSON.stringify({ before, after: countThreads() }))
})
process.exit()
