import { KiB } from '@stratakv/core'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { FairScheduler, Share } from '../src/fair-scheduler.ts'

/** Commands end only when the test says so. */
function open({ isThrottled = true } = {}) {
  const clock = simulatedClock()
  const scheduler = new FairScheduler({ clock, isThrottled: () => isThrottled })
  const shares = { busy: new Share(), quiet: new Share() }
  const started: string[] = []
  const endings: (() => void)[] = []
  const send = (name: keyof typeof shares, bytes: number) => {
    const execute = () => {
      started.push(name)
      return new Promise<void>((resolve) => endings.push(resolve))
    }
    return scheduler.isContended(shares[name], clock.now())
      ? scheduler.run(shares[name], bytes, execute, () => 0)
      : execute()
  }
  const contend = async () => {
    for (const share of Object.values(shares)) scheduler.isContended(share, clock.now())
    await clock.advance(20)
  }
  return { clock, scheduler, started, endings, send, contend }
}

it('gives a tenant that is alone the whole store, even if that is overloaded', async () => {
  const { clock, started, send } = open()
  for (let count = 0; count < 50; count++) {
    void send('busy', KiB(1024))
    await clock.advance(1)
  }
  expect(started).toHaveLength(50)
  clock.assertIdle()
})

it('delays nobody while the store keeps up', async () => {
  const { started, send, contend } = open({ isThrottled: false })
  await contend()
  for (let count = 0; count < 50; count++) void send('busy', KiB(1024))
  expect(started).toHaveLength(50)
})

it('under overload, starts the command of a quiet tenant before the backlog of a busy one', async () => {
  const { clock, started, endings, send, contend } = open()
  await contend()
  for (let count = 0; count < 50; count++) void send('busy', KiB(1024))
  await clock.advance(5)
  void send('quiet', 10)
  expect(started).toEqual(['busy', 'quiet'])
  endings[0]!()
  await clock.advance(5)
  expect(started).toEqual(['busy', 'quiet', 'busy'])
})

it('gives the store back once the other tenant is idle, and then stops its timer', async () => {
  const { clock, started, send, contend } = open()
  await contend()
  for (let count = 0; count < 50; count++) void send('busy', KiB(1024))
  // A command that does not end stops counting.
  await clock.advance(900)
  expect(started.length).toBeGreaterThan(2)
  expect(started.length).toBeLessThan(10)
  await clock.advance(200)
  expect(started).toHaveLength(50)
  clock.assertIdle()
})

it('rejects a command whose turn does not come, with an error that clients back off from', async () => {
  const { clock, send, contend } = open()
  await contend()
  let error: unknown
  for (let count = 0; count < 100; count++) send('busy', KiB(1024)).catch((thrown) => (error = thrown))
  while (clock.now() < 60_000 && error === undefined) await contend()
  expect(error).toMatchObject({ name: 'ServerIsBusyError' })
})

it('starts the waiting commands when it closes', async () => {
  const { clock, scheduler, started, send, contend } = open()
  await contend()
  for (let count = 0; count < 50; count++) void send('busy', KiB(1024))
  scheduler.close()
  await clock.advance(5)
  expect(started).toHaveLength(50)
  clock.assertIdle()
})
