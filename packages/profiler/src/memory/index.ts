/**
 * Divides the resident memory of a Node process among its owners.
 *
 * @packageDocumentation
 * @example
 * const meter = new ProcessMemoryMeter()
 * const { owners } = memoryBreakdown(meter.measure(), [
 *   { owner: 'cache', space: 'js', bytes: cache.sizeBytes },
 * ])
 */

export { type MemoryBreakdown, memoryBreakdown, type OwnedHolder } from './memory-breakdown.ts'
export { type ProcessMemory, ProcessMemoryMeter } from './process-memory.ts'
