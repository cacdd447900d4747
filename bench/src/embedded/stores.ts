// Adapters for the stores that `bench embedded` compares. Deno runs this file too, so each adapter imports its own store.
import { createRequire } from 'node:module'
import { join } from 'node:path'

/** A JSON value of about 200 bytes, stored under the key `['users', id]`. */
export interface User {
  readonly id: number
  readonly version: number
  readonly name: string
  readonly email: string
  readonly tags: readonly string[]
  readonly bio: string
}

/** Every write is durable when its call returns or resolves. */
export interface Store {
  get(id: number): Promise<User | undefined> | User | undefined
  set(user: User): unknown
  /** Writes all users in one transaction. */
  setAll(users: readonly User[]): unknown
  /** Writes any number of users, not atomically. Without it, a load uses `setAll`. */
  readonly import?: ((users: readonly User[]) => unknown) | undefined
  /** Up to `limit` entries from `id` on, with decoded keys and values. */
  list(id: number, limit: number): Promise<Entry[]> | Entry[]
  /** Reads and replaces a user in one transaction, which is retried after a conflict. */
  update(id: number, change: (user: User) => User): unknown
  close(): unknown
}
type Entry = readonly [id: number, user: User]

/** @param peers the directory in which `lmdb` and `better-sqlite3` are installed */
type OpenStore = (directory: string, peers: string) => Promise<Store> | Store

const keyOf = (id: number) => ['users', id]
const load = (peers: string, name: string) => createRequire(join(peers, 'package.json'))(name)

async function openKv(directory: string): Promise<Store> {
  const { open } = await import('@stratakv/kv')
  const db = await open<User>(directory)
  return {
    get: (id) => db.get(keyOf(id)),
    set: (user) => db.set(keyOf(user.id), user),
    setAll: (users) =>
      db.transaction((tx) => {
        for (const user of users) tx.set(keyOf(user.id), user)
      }),
    // The commit of `--against` may not have it.
    import: db.import && ((users) => db.import(users.map((value) => ({ key: keyOf(value.id), value })))),
    async list(id, limit) {
      const entries: Entry[] = []
      for await (const { key, value } of db.list(['users'], { start: keyOf(id), limit }))
        entries.push([key[1] as number, value])
      return entries
    },
    update: (id, change) => db.transaction(async (tx) => tx.set(keyOf(id), change((await tx.get(keyOf(id)))!))),
    close: () => db.close(),
  }
}

/** The same node without `@stratakv/kv`, with the cheapest encoding that an application could write for these keys. */
async function openClient(dataDir: string): Promise<Store> {
  const { StorageNode } = await import('@stratakv/server')
  const node = await StorageNode.open({ dataDir, config: { 'storage.api-version': 2 } })
  const prefix = Buffer.from('users/')
  const encodeKey = (id: number) => {
    const key = Buffer.allocUnsafe(prefix.length + 4)
    key.set(prefix)
    key.writeUInt32BE(id, prefix.length)
    return key
  }
  const decodeKey = (key: Uint8Array) => key.subarray(prefix.length).reduce((id, byte) => id * 256 + byte, 0)
  const utf8 = new TextDecoder()
  const encode = (user: User) => Buffer.from(JSON.stringify(user))
  const decode = (bytes: Uint8Array): User => JSON.parse(utf8.decode(bytes))
  const setAll = (users: readonly User[]) =>
    node.txn((txn) => {
      for (const user of users) txn.put(encodeKey(user.id), encode(user))
    })
  return {
    async get(id) {
      const bytes = await (await node.snapshot()).get(encodeKey(id))
      return bytes && decode(bytes)
    },
    set: (user) => setAll([user]),
    setAll,
    async list(id, limit) {
      const entries: Entry[] = []
      const pairs = (await node.snapshot()).scan({ start: encodeKey(id), end: 'users0' }, { limit })
      for await (const { key, value } of pairs) entries.push([decodeKey(key), decode(value)])
      return entries
    },
    update: (id, change) =>
      node.txn(async (txn) => {
        const key = encodeKey(id)
        txn.put(key, encode(change(decode((await txn.get(key))!))))
      }),
    close: () => node.close(),
  }
}

function openLmdb(path: string, peers: string): Store {
  // With `overlappingSync`, a commit resolves before it is durable.
  const db = load(peers, 'lmdb').open({ path, noSubdir: false, encoding: 'json', overlappingSync: false })
  return {
    get: (id) => db.get(keyOf(id)),
    set: (user) => db.put(keyOf(user.id), user),
    setAll: (users) =>
      db.transaction(() => {
        for (const user of users) db.put(keyOf(user.id), user)
      }),
    list(id, limit) {
      const entries: Entry[] = []
      for (const { key, value } of db.getRange({ start: keyOf(id), end: keyOf(2 ** 32), limit }))
        entries.push([key[1], value])
      return entries
    },
    update: (id, change) => db.transaction(() => void db.put(keyOf(id), change(db.get(keyOf(id))))),
    close: () => db.close(),
  }
}

function openSqlite(directory: string, peers: string): Store {
  const db = new (load(peers, 'better-sqlite3'))(join(directory, 'kv.db'))
  db.pragma('journal_mode = WAL')
  db.pragma('synchronous = FULL')
  db.exec('CREATE TABLE IF NOT EXISTS kv (space TEXT, id INTEGER, value TEXT, PRIMARY KEY (space, id)) WITHOUT ROWID')
  const select = db.prepare('SELECT value FROM kv WHERE space = ? AND id = ?').pluck()
  const range = db.prepare('SELECT id, value FROM kv WHERE space = ? AND id >= ? ORDER BY id LIMIT ?').raw()
  const replace = db.prepare('INSERT OR REPLACE INTO kv VALUES (?, ?, ?)')
  const get = (id: number) => {
    const text = select.get('users', id)
    return text && JSON.parse(text)
  }
  const set = (user: User) => replace.run('users', user.id, JSON.stringify(user))
  return {
    get,
    set,
    setAll: db.transaction((users: readonly User[]) => users.map(set)),
    list: (id, limit) => range.all('users', id, limit).map(([id, text]: [number, string]) => [id, JSON.parse(text)]),
    update: db.transaction((id: number, change: (user: User) => User) => set(change(get(id)))).immediate,
    close: () => db.close(),
  }
}

/** Deno KV stores the same objects in V8's serialization format, which is its default and only one. */
async function openDenoKv(directory: string): Promise<Store> {
  const db = await Reflect.get(globalThis, 'Deno').openKv(join(directory, 'kv.db'))
  return {
    get: async (id) => (await db.get(keyOf(id))).value ?? undefined,
    set: (user) => db.set(keyOf(user.id), user),
    setAll: (users) => users.reduce((atomic, user) => atomic.set(keyOf(user.id), user), db.atomic()).commit(),
    async list(id, limit) {
      const entries: Entry[] = []
      for await (const { key, value } of db.list({ prefix: ['users'], start: keyOf(id) }, { limit }))
        entries.push([key[1], value])
      return entries
    },
    async update(id, change) {
      for (;;) {
        const entry = await db.get(keyOf(id))
        if ((await db.atomic().check(entry).set(entry.key, change(entry.value)).commit()).ok) return
      }
    },
    close: () => db.close(),
  }
}

/** By `impl`. */
export const stores = {
  stratakv: openKv,
  'bare-client': openClient,
  lmdb: openLmdb,
  'better-sqlite3': openSqlite,
  'deno-kv': openDenoKv,
} satisfies Record<string, OpenStore>
export type StoreName = keyof typeof stores
