import { expect, it } from 'vitest'
import type { ClusterSample, StoreSample } from '../src/top/cluster-sample.ts'
import { parseMetrics } from '../src/top/metrics-text.ts'
import { defaultSelection, handleKey, parseKeys } from '../src/top/top-keys.ts'
import { renderTop } from '../src/top/top-render.ts'
import { computeTopView } from '../src/top/top-view.ts'

/** A store that has served `fast` gets within 1 ms and `slow` gets within 4 ms. */
function store(id: number, counts: readonly [fast: number, slow: number] | undefined): StoreSample {
  const metrics =
    counts &&
    parseMetrics(`# TYPE tikv_grpc_msg_duration_seconds histogram
tikv_grpc_msg_duration_seconds_bucket{type="kv_get",le="0.001"} ${counts[0]}
tikv_grpc_msg_duration_seconds_bucket{type="kv_get",le="0.004"} ${counts[0] + counts[1]}
tikv_grpc_msg_duration_seconds_bucket{type="kv_get",le="+Inf"} ${counts[0] + counts[1]}
tikv_grpc_msg_duration_seconds_count{type="kv_get"} ${counts[0] + counts[1]}
process_cpu_seconds_total ${counts[0] / 1000}
tikv_scheduler_throttle_flow ${id === 1 ? 2 ** 21 : 0}
`)
  const address = `10.0.0.${id}:20160`
  return {
    id,
    address,
    state: 'Up',
    leaderCount: 5,
    regionCount: 9,
    available: '1TiB',
    metrics: metrics ?? 'unreachable',
  }
}

function sample(takenAt: number, ...stores: StoreSample[]): ClusterSample {
  return { takenAt, stores, regions: [{ id: 7, storeId: 1, startKey: '61ff', writtenBytes: 2048, readBytes: 0 }] }
}

const view = computeTopView(
  sample(1000, store(1, [1000, 0]), store(2, [5000, 5]), store(3, undefined)),
  sample(3000, store(1, [1990, 10]), store(2, [4, 0]), store(3, undefined)),
)

it('computes rates from two samples, except for restarted or unreachable stores', () => {
  expect(view).toMatchObject({ seconds: 2, commandsPerSecond: 500, commands: [{ type: 'kv_get', perSecond: 500 }] })
  expect(view.p99Ms).toBeCloseTo(1)
  expect(view.stores[0]).toMatchObject({ commandsPerSecond: 500, cpu: 0.495, writeLimitBytesPerSecond: 2 ** 21 })
  expect(view.stores[1]).not.toHaveProperty('commandsPerSecond')
  expect(view.stores[2]).toMatchObject({ metricsError: 'unreachable', leaderCount: 5 })
})

it('fits any width by dropping the least important columns first', () => {
  const wide = renderTop(view, defaultSelection, { width: 200, height: 50 })
  expect(wide[0]).toBe('500 commands/s   p99 1 ms   0 failures/s   0 lock waits   writes throttled on 1 stores')
  expect(wide[1]).toBe('no metrics from store 3: unreachable')
  expect(wide[3]).toMatch(/^STORE +COMMANDS\/S↓ .* WRITE LIMIT +FREE$/)
  expect(wide[4]).toMatch(/^1 10.0.0.1:20160 +500 .* 2 MiB\/s +1TiB$/)
  for (let width = 1; width < 120; width++) {
    for (const line of renderTop(view, { table: 'stores', column: 9 }, { width, height: 4 })) {
      expect(line.length).toBeLessThanOrEqual(width)
    }
  }
  expect(renderTop(view, { table: 'stores', column: 9 }, { width: 32, height: 9 })[3]).toBe('STORE             FREE↓')
})

it('handles keys that switch tables, sort and quit', () => {
  expect(handleKey(defaultSelection, '\t')).toEqual({ table: 'commands', column: 1 })
  expect(handleKey({ table: 'commands', column: 2 }, '>')).toEqual({ table: 'commands', column: 0 })
  expect(handleKey(defaultSelection, 'x')).toBe(defaultSelection)
  expect(parseKeys('\t\u001b[Cq')).toEqual(['\t', '\u001b[C', 'q'])
  expect(['q', '\u0003'].map((key) => handleKey(defaultSelection, key))).toEqual(['quit', 'quit'])
  expect(renderTop(view, { table: 'regions', column: 1 }, { width: 80, height: 9 }).at(-1)).toMatch(
    /^7 +2 KiB .*a\\xff$/,
  )
})
