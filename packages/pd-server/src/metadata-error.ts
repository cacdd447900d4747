import { CodedError } from '@stratakv/core'

/** PD's metadata cannot be read or written. */
export class MetadataError extends CodedError<
  /** The metadata file is corrupted. PD does not start, and nothing was changed on disk. */
  | 'PD_METADATA_CORRUPTION'
  /** An entry of the metadata file is invalid, or a required entry is missing. */
  | 'PD_METADATA_VALUE'
  /** The metadata file was written by a newer StrataKV. */
  | 'PD_METADATA_VERSION'
  /**
   * An earlier write or sync of the metadata file failed, so it is unknown what reached the disk. Retrying is unsafe,
   * because a second fsync may report success for pages that the failed fsync dropped. No further writes are acknowledged
   * until PD restarts and rereads the file.
   */
  | 'PD_METADATA_POISONED'
> {}
