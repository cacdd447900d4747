/**
 * The coprocessor: the part of a store that runs TiDB's table scans, filters and partial aggregates next to the data.
 *
 * @packageDocumentation
 * @example
 * await using node = await StorageNode.open({
 *   dataDir: './data',
 *   modules: [...defaultModules(), coprocessor()],
 * })
 * const { pd } = await node.serve() // tidb-server --store=tikv --path=<pd>
 */

export { coprocessor } from './coprocessor-module.ts'
