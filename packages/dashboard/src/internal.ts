/** How the dashboard and the `stratakv` command display and parse data. Not a public API. Runs in browsers too. */
export {
  formatKey,
  formatLockedKey,
  InvalidKeyTextError,
  isTupleKey,
  parseKey,
  parsePrefix,
} from './notation/key-text.ts'
export {
  describeIndexKey,
  formatValue,
  isJson,
  parseValue,
  putRecord,
  type StoredRecord,
  toRecord,
} from './notation/value-text.ts'
