/**
 * Divides the resident memory of a Node process among its owners.
 *
 * @packageDocumentation
 */

export { type MemoryBreakdown, memoryBreakdown, type OwnedHolder } from './memory-breakdown.ts'
export { type ProcessMemory, ProcessMemoryMeter } from './process-memory.ts'
