import { noTelemetry, type PlacementDriver, type Random, systemClock } from '@stratakv/core'
import { createMemoryDisk } from '@stratakv/memory'
import { openPlacementDriver } from '@stratakv/pd-server'
import type { StoreDescription } from '@stratakv/raftstore'

/** Opens an in-memory PD for a new cluster. */
export function openMemoryPlacementDriver(random: Random): Promise<PlacementDriver> {
  const fs = createMemoryDisk({ random })
  return openPlacementDriver(
    { fs, clock: systemClock(), random, telemetry: noTelemetry() },
    { directory: '/pd', clientUrls: ['http://127.0.0.1:2379'] },
  )
}

/** Returns minimal store metadata for registering a store at `address` with PD. */
export function describeStore(address: string): StoreDescription {
  return {
    address,
    peerAddress: '',
    statusAddress: '',
    version: '6.1.0',
    gitHash: '',
    state: 'up',
    labels: [],
    startTimestamp: 0,
    deployPath: '',
  }
}
