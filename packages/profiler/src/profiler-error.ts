import { CodedError } from '@stratakv/core'

/** A profile cannot be taken. */
export class ProfilerError extends CodedError<
  /** CPU profiling is unavailable: Node was built without the inspector, or another tool is using it. */
  | 'PROFILER_CPU_UNAVAILABLE'
  /** The limit of concurrent on-demand CPU profiles has been reached. Retry when one has finished. */
  | 'PROFILER_BUSY'
> {}
