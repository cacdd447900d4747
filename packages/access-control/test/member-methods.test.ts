import { grantRecords } from '@stratakv/cluster-records'
import { deadlockMethods, tikvMethods as tikv } from '@stratakv/proto'
import { expect, it } from 'vitest'
import { Caller } from '../src/caller.ts'
import { findMethodRule } from '../src/rules/method-rules.ts'
import { roleDenial } from '../src/rules/rule.ts'

const methods = [tikv.raft, tikv.batchRaft, tikv.snapshot, tikv.checkLeader, deadlockMethods.detect]

it.each([...methods.map(({ path }) => path), '/stratakv.Stores/Introduce'])('lets only members call %s', (path) => {
  const isAllowed = (grants: string) =>
    roleDenial(findMethodRule(path), new Caller(grantRecords.tryDecode(grants)!, true)) === undefined
  expect(['', 'member', 'admin', 'tidb', 'backup', 'write:shop:1', 'read:shop:1'].filter(isAllowed)).toEqual(['member'])
})
