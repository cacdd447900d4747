// For StrataKV's other packages. This is not a public API.

export { ProfileBuilder, type SampleType } from './stacks/profile-builder.ts'
export {
  type DiffFunction,
  type DiffNode,
  diffFunctions,
  diffStacks,
  type ProfileDelta,
} from './stacks/profile-diff.ts'
export { timesOf } from './stacks/profile-merge.ts'
export { coveringProfiles, snapshotProfiles } from './stacks/profile-selection.ts'
