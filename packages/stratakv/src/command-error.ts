import { CodedError } from '@stratakv/core'

/** A command has failed in a way that its message explains to the user. */
export class CommandError extends CodedError<
  /** The key has no value. This is an error so that the command exits with a non-zero code. */
  | 'STRATAKV_KEY_NOT_FOUND'
  /** Mutually exclusive options were given. */
  | 'STRATAKV_FLAG_CONFLICT'
  /** A value cannot be read from, or written to, a file or a standard stream. */
  | 'STRATAKV_VALUE_IO'
  /** A line of an import is invalid. Earlier lines may have been written. */
  | 'STRATAKV_IMPORT_LINE'
  /** A shell transaction failed, or a command does not fit the transaction's state. */
  | 'STRATAKV_SHELL_TRANSACTION'
  /** The cluster has no such store. */
  | 'STRATAKV_UNKNOWN_STORE'
  /** The store cannot be drained in the cluster's current state. Nothing was changed. */
  | 'STRATAKV_UNDRAINABLE_STORE'
  /** Waiting for a drain timed out, or the drain ended early. */
  | 'STRATAKV_DRAIN_WAIT'
  /** A flag has an invalid value. */
  | 'STRATAKV_FLAG_VALUE'
  /** A keyspace config entry is not in `key=value` form. */
  | 'STRATAKV_KEYSPACE_CONFIG_ENTRY'
  /** The locks of a store could not be fetched. */
  | 'STRATAKV_NO_LOCKS_REPORT'
  /**
   * A plugin cannot be loaded, conflicts with another plugin, or provides something that the command does not support.
   */
  | 'STRATAKV_PLUGIN'
  /** A key or a certificate cannot be created, or the CA cannot be used. */
  | 'STRATAKV_KEY_FILE'
  /** A change of access control is not possible, or has not reached every node. */
  | 'STRATAKV_ACCESS'
  /** A record in PD cannot be removed, because it is missing or well-formed. */
  | 'STRATAKV_RECORD'
  /** PD has no such member. */
  | 'STRATAKV_UNKNOWN_MEMBER'
  | 'STRATAKV_NOT_CONFIRMED'
  | 'STRATAKV_MACHINE_STATE'
  /** A store process exited before it was ready, or did not shut down cleanly. */
  | 'STRATAKV_STORE_PROCESS'
  /** The playground's TiDB cannot be started, or has exited. */
  | 'STRATAKV_TIDB'
> {}
