/**
 * Decoding, encoding, merging and comparing pprof profiles. Runs in Node and in browsers.
 *
 * @packageDocumentation
 */
export type { Profile } from 'pprof-format'
export { renderFlameGraphSvg } from './flame-graph-svg.ts'
export type { FunctionInfo } from './frame-kind.ts'
export { type FunctionTotal, functionTotals } from './function-totals.ts'
export type { Frame } from './profile-builder.ts'
export { decodeProfile, encodeProfile } from './profile-codec.ts'
export { mergeProfiles } from './profile-merge.ts'
export { collapsedStacks, type StackNode, type StackTree, stackTree } from './stack-tree.ts'
