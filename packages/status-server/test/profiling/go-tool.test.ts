// @module-tag long
// @module-tag low-risk
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { profiler } from '@stratakv/status-server'
import { expect, it } from 'vitest'
import { rawPut } from '../../../server/test/support/test-node.ts'
import { serveStatusNode } from '../status-node.ts'

const run = promisify(execFile)

it('go tool pprof reads the profiles of a running node', async ({ skip }) => {
  const go = await run('go', ['version']).catch(() => undefined)
  if (go === undefined) return skip('Go is not installed')
  await using served = await serveStatusNode({}, { modules: [profiler()] })
  const { status, pd } = served.endpoints
  /** The table of functions that the tool prints, with a line for each. */
  const top = async (url: string) => (await run('go', ['tool', 'pprof', '-top', `http://${url}`])).stdout

  let isDone = false
  const work = async () => {
    for (let at = 0; !isDone; at++) await rawPut(served.store, served.route, `key ${at}`, 'value')
  }
  const working = work()
  try {
    expect(await top(`${status}/debug/pprof/profile?seconds=3`)).toMatch(/^Type: cpu\n[\s\S]*flat%[\s\S]* rawPut\n/)
    expect(await top(`${pd}/debug/pprof/profile?seconds=1`)).toMatch(/^Type: cpu\n/)
    expect(await top(`${status}/debug/pprof/heap`)).toMatch(/^Type: inuse_space\n/)
    expect(await top(`${status}/debug/pprof/goroutine`)).toMatch(/^Type: resources\n[\s\S]*TCPSocketWrap/)
    expect(await top(`${status}/debug/pprof/mutex`)).toMatch(/^Type: delay\n/)
    await expect(top(`${status}/debug/pprof/profile?seconds=0`)).rejects.toThrow('seconds must be a positive integer')
  } finally {
    isDone = true
    await working
  }
})
