/**
 * A module that adds the web dashboard to a StrataKV node.
 *
 * @packageDocumentation
 * @example
 * await using node = await StorageNode.open({
 *   modules: [...defaultModules(), statusServer(), dashboard()],
 * })
 * await node.serve()
 * console.log(node.module(dashboard()).url)
 */

export { type Dashboard, dashboard } from './dashboard-module.ts'
