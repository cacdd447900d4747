/** Which implementation of a component is in use. */
export interface Implementation<Name extends string = string> {
  /** `custom` if a part has replaced the default. */
  readonly name: Name
  /** Why the preferred implementation is not in use, in one line. `undefined` if it is, or if this one was chosen. */
  readonly fallbackReason?: string | undefined
}

/** The components of a node that depend on the platform. */
export interface Implementations {
  /** Only the start that creates the data directory can fall back. Later ones use the directory's engine. */
  readonly engine: Implementation<'rocksdb' | 'sqlite' | 'memory' | 'custom'>
  /** A value of `storage.io-backend`, or `memory`. */
  readonly fileIo: Implementation
  /** The build of the WebAssembly kernels for checksums, compression and key encoding. */
  readonly kernels: Implementation<'simd' | 'scalar'>
}
