import { PdHttpClient } from '@stratakv/client/pd-http'
import { expect, it } from 'vitest'

function clientOf(responses: Record<string, { status: number; text: string } | undefined>) {
  const asked: string[] = []
  const client = new PdHttpClient({ endpoints: Object.keys(responses) }, async ({ address }) => {
    asked.push(address)
    return responses[address] ?? Promise.reject(new Error('timeout'))
  })
  return { client, asked }
}

const noLeader = { status: 503, text: 'no leader\n' }

it('passes over a member that hangs or is cut off from the leader, and does not ask it first again', async () => {
  const { client, asked } = clientOf({ 'a:1': undefined, 'b:1': noLeader, 'c:1': { status: 200, text: '7' } })
  expect(await client.get('/stores')).toBe(7)
  expect(await client.get('/stores')).toBe(7)
  expect(asked).toEqual(['a:1', 'b:1', 'c:1', 'c:1'])
})

it('says that there is no leader if no member has one', async () => {
  const { client } = clientOf({ 'a:1': noLeader, 'b:1': undefined })
  await expect(client.get('/stores')).rejects.toMatchObject({ status: 503 })
})
