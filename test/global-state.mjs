// What a library must leave as it found it. Used by the child processes of library-manners.test.ts.

import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import http from 'node:http'
import http2 from 'node:http2'
import Module from 'node:module'
import net from 'node:net'

const classes = { Object, Array, Error, Promise, Symbol, Date, Map, Uint8Array, Buffer, BigInt, EventEmitter, Module }
const owners = { globalThis, console, process, env: process.env, Math, JSON, fs, http, http2, net, ...classes }
for (const [name, { prototype }] of Object.entries(classes)) owners[`${name}.prototype`] = prototype

/** Maps a name for each piece of global state to its value. */
export function globalState() {
  const state = new Map([
    ['cwd', process.cwd()],
    ['umask', process.umask()],
    ['defaultMaxListeners', EventEmitter.defaultMaxListeners],
  ])
  for (const [name, owner] of Object.entries(owners)) {
    for (const key of Reflect.ownKeys(owner)) {
      const { value, get } = Object.getOwnPropertyDescriptor(owner, key)
      state.set(`${name}.${String(key)}`, get ?? value)
    }
  }
  // The listeners are compared one event at a time.
  state.delete('process._eventsCount')
  for (const event of process.eventNames()) state.set(`listeners of ${String(event)}`, process.listenerCount(event))
  return state
}

/** Node replaces its lazy globals when they are first read. */
export function loadLazyGlobals() {
  for (const owner of [globalThis, fs, http, net])
    for (const key of Reflect.ownKeys(owner)) if (!/Storage$|_OK$/.test(String(key))) Reflect.get(owner, key)
}

export function changesSince(before) {
  const after = globalState()
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((name) => !Object.is(before.get(name), after.get(name)))
    .map((name) =>
      name.startsWith('listeners') ? `${name}: +${(after.get(name) ?? 0) - (before.get(name) ?? 0)}` : name,
    )
}
