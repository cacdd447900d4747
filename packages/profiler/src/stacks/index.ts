/**
 * Decoding, encoding, merging and comparing pprof profiles. Runs in Node and in browsers.
 *
 * @packageDocumentation
 * @example
 * const hour = mergeProfiles(await Promise.all(files.map(decodeProfile)))
 */
export type { Profile } from 'pprof-format'
export { flameImage } from './flame-image.ts'
export { type CodeFunction, type FrameKind, functionOf } from './frame-kind.ts'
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
export { decodeProfile, encodeParts, encodeProfile } from './profile-bytes.ts'
export { framesOf, mergeProfiles, ProfileMerge, timesOf } from './profile-merge.ts'
export {
  coveringProfiles,
  maxIntervals,
  type ProfileRange,
  type SelectableProfile,
  snapshotProfiles,
} from './profile-selection.ts'
export {
  type Change,
  type ChangedFunction,
  type ChangedNode,
  changedFunctions,
  changedStacks,
  isNoise,
} from './stack-change.ts'
export { collapsedStacks, functionKey, type StackNode, type StackTree, stackTree } from './stack-tree.ts'
