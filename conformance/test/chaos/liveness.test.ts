// @module-tag slow
import { seededRandom, systemClock } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { Workloads } from '../../src/chaos/workloads.ts'
import { poll, withTimeout } from '../../src/poll.ts'
import { ClusterProcess } from '../../src/strata-cluster.ts'

it('a process that exits by itself is reported, and one that was killed is not', async () => {
  const node = new ClusterProcess('node', [])
  const nodeArgs = ['-e', 'console.log("ready"); process.stdin.on("data", () => process.exit(0))']
  const exited = new Promise<Error>((onUnexpectedExit) => {
    node.options = { nodeArgs, hasStdin: true, onUnexpectedExit }
  })
  await node.start(systemClock())
  await node.stop('SIGKILL')
  await node.start(systemClock())
  node.program!.writeLine('exit')
  expect((await exited).message).toContain('exited unexpectedly (0)')
})

it('missing writes, a stalled stream and a hanging call fail at the deadline', async () => {
  const clock = simulatedClock()
  const workloads = new Workloads(clock, seededRandom(1))
  const failures = [
    poll(clock, 1000, 'no recovery', () => workloads.assertWritten(0)),
    poll(clock, 1000, 'no recovery', () => workloads.assertDelivered(1n)),
    withTimeout(clock, 1000, 'no recovery', new Promise(() => {})),
  ].map((wait) => wait.catch(String))
  await clock.advance(1000)
  for (const failure of failures) expect(await failure).toContain('no recovery within 1 s')
})
