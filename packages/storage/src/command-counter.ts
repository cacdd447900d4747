import type { Telemetry } from '@stratakv/core'

/** Counts a call of the storage API under TiKV's name for it. */
export type CommandCounter = (command: string) => void

export function commandCounter(telemetry: Telemetry): CommandCounter {
  const calls = telemetry.counter({
    name: 'tikv_storage_command_total',
    help: 'Total number of storage commands by type',
    labels: ['type'],
  })
  return (command) => calls.add(1, command)
}
