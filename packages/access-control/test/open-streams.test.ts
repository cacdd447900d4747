import type { Grant } from '@stratakv/cluster-records'
import { type MethodBinding, type RpcStream, rpcStatus } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { tikvMethods } from '@stratakv/proto'
import { expect, it } from 'vitest'
import { Caller } from '../src/caller.ts'
import { Gate, type GateDeps } from '../src/gate.ts'

const read = (id: number): Grant => ({ role: 'read', keyspace: { name: `tenant-${id}`, id } })
const write = (id: number): Grant => ({ ...read(id), role: 'write' })

/** Opens a stream, changes the grants of its caller, and returns the error that has ended the stream, if any. */
function errorAfterChange(before: readonly Grant[], after: readonly Grant[]): Error | undefined {
  const policy = { isEnforced: true, caller: () => new Caller(before, true) }
  const gate = new Gate({ policy, addedRules: new Map() } as unknown as GateDeps)
  const binding = gate.guardMethod({ style: 'stream', method: tikvMethods.batchCommands, handle() {} } as MethodBinding)
  assert(binding.style === 'stream', 'the gate must keep the style of a method')
  const errors: Error[] = []
  const stream = { signal: new AbortController().signal, onDrain() {}, fail: (error: Error) => errors.push(error) }
  binding.handle(stream as unknown as RpcStream<unknown, unknown>)
  policy.caller = () => new Caller(after, true)
  gate.onPolicyChange()
  return errors[0]
}

it.each<[string, Grant[], Grant[]]>([
  ['one of two keyspaces', [read(1), read(2)], [read(1)]],
  ['write access to one keyspace', [write(1), write(2)], [write(1), read(2)]],
  ['a cluster role', [read(1), { role: 'backup' }], [read(1)]],
  ['all grants', [read(1)], []],
])('ends an open stream whose caller loses %s', (_, before, after) => {
  expect(errorAfterChange(before, after)).toMatchObject({ status: rpcStatus.unavailable })
})

it('keeps an open stream whose caller loses nothing', () => {
  for (const after of [[read(1)], [write(1)], [read(1), read(2)]])
    expect(errorAfterChange([read(1)], after)).toBeUndefined()
})
