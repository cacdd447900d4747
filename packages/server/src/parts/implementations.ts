/** Which implementation of a component is in use. */
export interface Implementation<Name extends string = string> {
  /** `custom` if a part has replaced the default. */
  readonly name: Name
  /** Why the preferred implementation is not in use, in one line. `undefined` if it is, or if this one was chosen. */
  readonly fallbackReason?: string | undefined
}

export type EngineImplementation = Implementation<'rocksdb' | 'sqlite' | 'memory' | 'custom'>
