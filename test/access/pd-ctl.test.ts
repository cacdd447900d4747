/** @module-tag long */
import { readdirSync, readFileSync } from 'node:fs'
import { sendHttpRequest } from '@stratakv/client/internal/pd-http'
import { expect, it } from 'vitest'
import { SharedCluster } from './shared-cluster.ts'

const sessions = new URL('../../packages/pd-server/test/testdata/http/', import.meta.url)

it("serves pd-ctl's requests to an administrator, and none of them to a tenant", async () => {
  await using cluster = await SharedCluster.start()
  const text = readdirSync(sessions)
    .filter((name) => name.endsWith('.txt'))
    .map((name) => readFileSync(new URL(name, sessions), 'utf8'))
    .filter((session) => session.includes('pd-ctl'))
    .join('\n')
  const requests = [...text.matchAll(/^(GET|POST|PUT|PATCH|DELETE) (\S+)\n(.*?)^----\n(\d+)/gms)]
  let successCount = 0
  for (const [, method, path, json, recordedStatus] of requests) {
    if (Number(recordedStatus) >= 400) continue
    const call = { address: cluster.endpoints.pd, method: method!, path: path!, json: json!, timeoutMs: 60_000 }
    const statusOf = async (identity: string) =>
      (await sendHttpRequest({ ...call, security: cluster.certificates.of(identity) })).status
    expect(await statusOf('write'), path).toBe(403)
    // This cluster has other stores and regions than the sessions, so some requests fail for that reason.
    const status = await statusOf('admin')
    expect([401, 403], path).not.toContain(status)
    if (status === 200) successCount++
  }
  expect(successCount).toBeGreaterThan(100)
})
