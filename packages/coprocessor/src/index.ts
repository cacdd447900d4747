/**
 * The coprocessor: the part of a store that runs TiDB's table scans, filters and partial aggregates next to the data.
 *
 * @packageDocumentation
 */

export { coprocessor } from './coprocessor-module.ts'
