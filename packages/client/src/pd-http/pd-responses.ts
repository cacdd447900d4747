/** The fields of PD's HTTP responses that are used here. PD omits fields that are 0 or empty. */

/** A store and its status, as PD reports them. */
export interface PdStore {
  readonly store: {
    readonly id: number
    readonly address: string
    readonly status_address?: string
    readonly labels?: readonly { readonly key: string; readonly value: string }[] | null
    readonly version?: string
    readonly git_hash?: string
    /** Unix seconds. */
    readonly start_timestamp?: number
    /** `Up`, `Disconnected`, `Down`, `Offline` or `Tombstone`. */
    readonly state_name: string
  }
  readonly status: {
    /** Disk capacity, with a unit, such as `1.819TiB`. */
    readonly capacity?: string
    readonly available?: string
    readonly leader_count?: number
    readonly region_count?: number
    readonly slow_score?: number
    readonly is_busy?: boolean
    /** RFC 3339. Omitted if the store has sent no heartbeat to the current PD leader. */
    readonly last_heartbeat_ts?: string
    /** In Go's duration format, such as `1h2m3s`. */
    readonly uptime?: string
  }
}

/** PD's list of stores. */
export interface PdStores {
  readonly stores: readonly PdStore[] | null
}

/** A replica of a {@link PdRegion}. */
export interface PdPeer {
  readonly id: number
  readonly store_id: number
  readonly role_name?: string
  readonly is_learner?: boolean
}

/** A region with its replicas and its leader, as PD reports them. */
export interface PdRegion {
  readonly id: number
  readonly peers: readonly PdPeer[]
  readonly leader?: { readonly store_id?: number } | null
  readonly pending_peers?: readonly PdPeer[] | null
  readonly down_peers?: readonly { readonly peer: PdPeer }[] | null
}

/** PD's list of regions. */
export interface PdRegions {
  readonly count: number
  readonly regions: readonly PdRegion[] | null
}
