/**
 * Decoding, encoding, merging and comparing pprof profiles. Runs in Node and in browsers.
 *
 * @packageDocumentation
 * @example
 * const hour = mergeProfiles(await Promise.all(files.map(decodeProfile)))
 */
export type { Profile } from 'pprof-format'
export { renderFlameGraphSvg } from './flame-graph-svg.ts'
export { type FrameKind, type FunctionInfo, toFunctionInfo } from './frame-kind.ts'
export { type FunctionTotal, functionTotals } from './function-totals.ts'
export {
  type Frame,
  type Labels,
  type LocateFrame,
  ProfileBuilder,
  type ProfilePeriod,
  type ProfileTimes,
  type SampleType,
  type StackId,
} from './profile-builder.ts'
export { decodeProfile, encodeChunks, encodeProfile } from './profile-codec.ts'
export {
  type DiffFunction,
  type DiffNode,
  diffFunctions,
  diffStacks,
  isNoise,
  type ProfileDelta,
} from './profile-diff.ts'
export { framesOf, mergeProfiles, ProfileMerger, timesOf } from './profile-merge.ts'
export {
  coveringProfiles,
  maxIntervals,
  type ProfileRange,
  type SelectableProfile,
  snapshotProfiles,
} from './profile-selection.ts'
export { collapsedStacks, functionKey, type StackNode, type StackTree, stackTree } from './stack-tree.ts'
