/**
 * A module that adds the web dashboard to a StrataKV node.
 *
 * @packageDocumentation
 */

export { type Dashboard, dashboard } from './dashboard-module.ts'
