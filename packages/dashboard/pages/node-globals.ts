// The tuple codec of `@stratakv/kv` is written for Node. `bundle.mjs` gives it this module as `Buffer` and as `assert`,
// which it imports but calls only to encode a UUID. Keys with UUIDs are never encoded.
export { Buffer } from 'buffer'
