import { connect } from '@stratakv/client/grpc'
import { ChildProgram, ProgramFailedError } from '@stratakv/conformance'
import { buildGoProgram } from '../kv/go-program.ts'

/** etcd's client has no timeout of its own, and would wait forever for a frozen member. */
export const etcdAttemptTimeoutMs = 500

export type ClientName = 'stratakv' | 'client-go' | 'etcd'

/** A client library with its default settings. */
export interface Client extends AsyncDisposable {
  readonly name: ClientName
  /** Stores a key as its own value. Except with etcd, this is a transaction, which needs timestamps from PD. */
  put(key: string): Promise<unknown>
  /** Returns how many of the keys have the value that `put` stores. */
  count(keys: readonly string[]): Promise<number>
}

/** @param addresses the members of PD or of etcd */
export function connectClient(name: ClientName, addresses: readonly string[]): Promise<Client> {
  return name === 'stratakv' ? connectOurClient(addresses) : startGoClient(name, addresses)
}

async function connectOurClient(pd: readonly string[]): Promise<Client> {
  const client = await connect({ pd })
  const text = new TextDecoder()
  return {
    name: 'stratakv',
    put: (key) => client.txn((txn) => txn.put(key, key)),
    async count(keys) {
      const values = await (await client.snapshot()).batchGet(keys)
      return keys.filter((key, index) => text.decode(values[index]) === key).length
    },
    [Symbol.asyncDispose]: () => client.close(),
  }
}

/** See `go-kv/writer` for the protocol. */
async function startGoClient(name: ClientName, addresses: readonly string[]): Promise<Client> {
  const binary = await buildGoProgram('./writer')
  const pending = new Map<number, { resolve(count: number): void; reject(error: Error): void }>()
  let nextId = 0
  let lastLogLine = ''
  const args = [`-client=${name}`, `-addresses=${addresses.join(',')}`, `-attempt-timeout=${etcdAttemptTimeoutMs}ms`]
  const program = new ChildProgram(binary, args, {
    hasStdin: true,
    onLine(line) {
      const [, id, status, result] = /^(\d+) (ok|error) (.*)/.exec(line) ?? []
      const request = pending.get(Number(id))
      pending.delete(Number(id))
      if (request === undefined) lastLogLine = line
      else if (status === 'ok') request.resolve(Number(result))
      else request.reject(new Error(result))
    },
  })
  const exitError = () => new ProgramFailedError(binary, `exited: ${lastLogLine}`)
  void program.exited.then(() => {
    for (const request of pending.values()) request.reject(exitError())
  })
  const send = (...words: string[]) =>
    new Promise<number>((resolve, reject) => {
      if (!program.isRunning) throw exitError()
      pending.set(nextId, { resolve, reject })
      program.writeLine([nextId++, ...words].join(' '))
    })
  return {
    name,
    put: (key) => send('put', key),
    count: (keys) => send('count', ...keys),
    async [Symbol.asyncDispose]() {
      await program.stop('SIGKILL', 0)
    },
  }
}
