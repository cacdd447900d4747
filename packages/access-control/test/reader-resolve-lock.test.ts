import { tikvMethods } from '@stratakv/proto'
import { ResolveLockRequest, ResolveLockResponse } from '@stratakv/proto/kvrpcpb'
import { expect, it } from 'vitest'
import { Caller } from '../src/caller.ts'
import { Gate, type GateDeps } from '../src/gate.ts'

it("delays the response to a reader's KvResolveLock, so that clients without backoff do not spin", async () => {
  const timers: (() => void)[] = []
  const clock = { after: (_: number, fire: () => void) => timers.push(fire) }
  const policy = {
    isEnforced: true,
    caller: () => new Caller([{ role: 'read', keyspace: { name: 'DEFAULT', id: 0 } }], false),
  }
  const regions = new Map()
  const gate = new Gate({ clock, policy, regions, addedRules: new Map() } as unknown as GateDeps)
  const resolveLock = gate.guardCommand(() => expect.unreachable(), tikvMethods.kvResolveLock.path)

  const response = resolveLock(ResolveLockRequest.create({ keys: [Buffer.from('key')] }), {
    identity: 'reader',
  } as never)
  expect(response).toBeInstanceOf(Promise)
  expect(timers).toHaveLength(1)
  timers[0]!()
  expect(await response).toEqual(ResolveLockResponse.create())
})
