import { accessModeRecord, apiVersionRecord } from '@stratakv/cluster-records'
import type { ClusterRecords } from '@stratakv/core'
import { expect, it } from 'vitest'
import { readPolicy } from '../src/policy.ts'

it('gives a malformed mode and API version their strictest meaning', async () => {
  const stored = [
    { name: accessModeRecord.name, text: 'audit?', revision: 1 },
    { name: apiVersionRecord.name, text: 'V1?', revision: 1 },
  ]
  const records: ClusterRecords = {
    read: async (prefix) => stored.filter(({ name }) => name.startsWith(prefix)),
    replace: async () => false,
  }
  expect(await readPolicy(records)).toMatchObject({ mode: 'enforce', hasKeyspaces: true })
})
