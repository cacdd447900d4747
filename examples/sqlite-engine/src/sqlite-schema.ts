import type { Statement } from 'node-sqlite3-wasm'

/**
 * The `until` value of a row that has not been overwritten. It is larger than any version, and exactly representable as
 * a JavaScript number.
 */
const currentUntil = Number.MAX_SAFE_INTEGER

/**
 * The MVCC schema. Each write gets a new version, and a row holds the value of one key for the versions
 * `since <= version < until`. A snapshot is just a version number, and its rows are kept until the last reader of that
 * version is released.
 */
export const schema: readonly string[] = [
  `create table if not exists entry (
    cf integer not null, key blob not null, since integer not null, until integer not null, value blob not null,
    primary key (cf, key, since)
  ) without rowid`,
  `create index if not exists past on entry (until) where until < ${currentUntil}`,
  'create table if not exists mark (id integer primary key, version integer not null)',
  // No reader of old versions survives a restart.
  `delete from entry where until < ${currentUntil}`,
]

/** The statements to prepare. `(cf, key)` is compared as a row value, so that the primary key alone bounds a scan. */
export const sqlStatements = {
  get: 'select value from entry where cf = ? and key = ? and since <= ? and until > ?',
  put: `insert or replace into entry (cf, key, since, until, value) values (?, ?, ?, ${currentUntil}, ?)`,
  end: `update entry set until = ? where cf = ? and key = ? and until = ${currentUntil}`,
  endRange: `update entry set until = ? where (cf, key) >= (?, ?) and (cf, key) < (?, ?) and until = ${currentUntil}`,
  prune: `delete from entry where until <= ? and until < ${currentUntil}`,
  mark: 'insert or replace into mark (id, version) values (1, ?)',
  size: `select coalesce(sum(length(key) + length(value)), 0) as bytes from entry
    where (cf, key) >= (?, ?) and (cf, key) < (?, ?) and until = ${currentUntil}`,
  forward: `select key, case when ? then x'' else value end as value from entry
    where (cf, key) >= (?, ?) and (cf, key) < (?, ?) and since <= ? and until > ? order by cf, key limit ?`,
  backward: `select key, case when ? then x'' else value end as value from entry
    where (cf, key) >= (?, ?) and (cf, key) < (?, ?) and since <= ? and until > ? order by cf desc, key desc limit ?`,
} as const

export type Statements = { readonly [name in keyof typeof sqlStatements]: Statement }
