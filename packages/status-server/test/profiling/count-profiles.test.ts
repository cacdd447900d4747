import { collapsedStacks, stackTree } from '@stratakv/profiler/stacks'
import { prometheusTelemetry } from '@stratakv/telemetry'
import { simulatedClock } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { buildResourceProfile, buildWaitProfile } from '../../src/profiling/count-profiles.ts'

it('shows what commands have waited for, and for how long', () => {
  const telemetry = prometheusTelemetry({ clock: simulatedClock() }, { processMetrics: false })
  const latches = telemetry.histogram({
    name: 'tikv_scheduler_latch_wait_duration_seconds',
    help: '',
    labels: ['type'],
  })
  for (const seconds of [0, 0, 0.25, 0.5]) latches.observe(seconds, 'prewrite')
  latches.observe(0, 'commit')
  telemetry.histogram({ name: 'tikv_lock_manager_waiter_lifetime_duration', help: '' }).observe(2)
  const profile = buildWaitProfile(telemetry, 1000)
  expect(collapsedStacks(stackTree(profile, 'delay'))).toBe(
    'prewrite;latches 750000000\npessimistic locks 2000000000\n',
  )
  expect(collapsedStacks(stackTree(profile, 'contentions'))).toBe('prewrite;latches 2\npessimistic locks 1\n')
})

it('counts active resources', () => {
  const profile = buildResourceProfile(['Timeout', 'TCPSocketWrap', 'Timeout'], 1000)
  expect(collapsedStacks(stackTree(profile, 'resources'))).toBe('Timeout 2\nTCPSocketWrap 1\n')
})
