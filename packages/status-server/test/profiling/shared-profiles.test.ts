import { profiler } from '@stratakv/status-server'
import { expect, it } from 'vitest'
import { serveStatusNode } from '../status-node.ts'

it('a store whose process is profiled by another store names that store', async () => {
  await using recording = await serveStatusNode({}, { modules: [profiler()] })
  await using other = await serveStatusNode({}, { modules: [profiler({ sharedWith: recording.node })] })
  for (const path of ['/profiles', '/profiles/files', '/debug/pprof/heap']) {
    const response = await fetch(`http://${other.endpoints.status}${path}`)
    expect(response.status).toBe(501)
    expect(await response.text()).toContain(`with store ${recording.route.storeId}, which serves the profiles`)
    // Without this header, go tool pprof does not show the text.
    expect(response.headers.get('x-go-pprof')).toBe('1')
  }
})
