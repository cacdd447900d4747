import type { Telemetry } from '@stratakv/core'

/** Increments `tikv_storage_command_total` for a storage API call. `command` is TiKV's label for the call. */
export type CommandCounter = (command: string) => void

export function createCommandCounter(telemetry: Telemetry): CommandCounter {
  const calls = telemetry.counter({
    name: 'tikv_storage_command_total',
    help: 'Total number of storage commands by type',
    labels: ['type'],
  })
  return (command) => calls.add(1, command)
}
