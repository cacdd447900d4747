import { isDeepStrictEqual } from 'node:util'
import { CompositionError } from '../config/composition-error.ts'
import type { ConfigInput } from '../config/keys.ts'
import type { LiveConfig } from '../config/live-config.ts'

/** The config keys that a part's default implements. They would have no effect on a replacement that ignores them. */
const defaultKeyPatterns: Readonly<Record<string, RegExp>> = {
  engine: /^(storage\.block-cache|rocksdb|readpool)\./,
  raftLog: /^raft-engine\./,
  fileSystem: /^storage\.io-backend$/,
  flowControl: /^storage\.flow-control\./,
  waiterManager: /^pessimistic-txn\.(wait-for-lock-timeout|wake-up-delay-duration)$/,
  apiVersion: /^storage\.api-version$/,
  transport: /^server\.(raft-|concurrent-\w+-snap-|snap-)/,
  placementDriver: /^pd\.endpoints$/,
  rpc: /^security\.\w+-path$/,
  listener: /^security\./,
}

/** Returns a `config` for the factory of `part` that records which keys the factory reads, until `finish` is called. */
export function watchDefaultKeys(part: string, config: LiveConfig) {
  const values: ConfigInput = config.current
  const unread = new Set<string | symbol>()
  for (const [key, definition] of config.schema.keys)
    if (defaultKeyPatterns[part]?.test(key) && !isDeepStrictEqual(values[key], definition.default)) unread.add(key)

  const markAsRead: ProxyHandler<object> = {
    get(target, key) {
      unread.delete(key)
      return Reflect.get(target, key)
    },
  }
  const watched = new Proxy(config, {
    get(target, name) {
      const member = Reflect.get(target, name)
      if (name === 'current' && unread.size > 0) return new Proxy(member, markAsRead)
      return typeof member === 'function' ? member.bind(target) : member
    },
  })

  return {
    config: unread.size === 0 ? config : watched,
    /** @throws CompositionError if a key is set that neither the default nor the factory has used */
    finish({ usesDefault }: { readonly usesDefault: boolean }): void {
      const ignored = [...unread].join(', ')
      unread.clear()
      if (usesDefault || ignored === '') return
      const advice = 'remove the setting, read it in the factory, or call createDefault'
      throw new CompositionError(`part ${part}`, `the config sets ${ignored}, which this part ignores: ${advice}`)
    },
  }
}
