import { CodedError } from '@stratakv/core'

/** The configuration cannot be read, applied or saved. */
export class ConfigError extends CodedError<
  /** The configuration file cannot be read, or is not valid TOML. */
  | 'SERVER_CONFIG_FILE'
  /** This node cannot determine which address in `embedded-pd.join` is its own. */
  | 'SERVER_JOIN_ADDRESS'
  /** The node would advertise a loopback or wildcard address to a cluster with other machines. */
  | 'SERVER_LOOPBACK_ADDRESS'
  /** A config change was rejected. None of the requested values were applied. */
  | 'SERVER_CONFIG_CHANGE'
  /** The change has taken effect, but is not in the configuration file: it is lost when the node restarts. */
  | 'SERVER_CONFIG_NOT_SAVED'
  /** The directory belongs to a multi-member PD, but `embedded-pd.join` is not set. */
  | 'SERVER_JOIN_MISSING'
  /** A store's configured API version differs from that of the other stores of its cluster. */
  | 'SERVER_CLUSTER_API_VERSION'
  /** `node.keyspace` was called, but the node does not use API V2. */
  | 'SERVER_KEYSPACES_DISABLED'
  /** `storage.io-backend` selects a backend that is not available. The process does not start. */
  | 'SERVER_IO_BACKEND_UNAVAILABLE'
  /** A configured listen address is already in use. */
  | 'SERVER_ADDRESS_IN_USE'
> {}
