import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { lstatSync, unlinkSync } from 'node:fs'
import { lstat, mkdtemp, readFile, rm, symlink, unlink, writeFile } from 'node:fs/promises'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '@stratakv/core'
import { renameWithRetry } from '@stratakv/file-io/internal'
import { socketFileName } from '../data-directory/data-directory.ts'
import type { Settings } from './settings.ts'

/*
 * The owner of a directory listens on <data-dir>/SOCKET, so the permissions of the directory decide who can connect. On
 * Windows that file has the random name of a pipe. The first byte of a connection selects its use: see FORMAT.md.
 */
const connectionKinds = { greeting: 'G', calls: 'C' } as const
/** Sent after the greeting, it makes an owner with `yieldsToWriters` give up the directory. */
const stepDownRequest = 'S'
/** `sun_path` has 104 bytes on macOS and 108 on Linux. Node would silently truncate a longer path. */
const maxSocketPathBytes = 100

/** With `openSocket` all addresses lead to the owner, but clients need one. */
export const ownerAddress = '127.0.0.1:2379'

/** Incremented when processes of different versions can no longer share a directory. */
export const protocolVersion = 1

/** What the owner tells another opener, as one line of JSON. `protocol`, `version` and `pid` never change. */
export interface Greeting {
  readonly protocol: number
  readonly version: string
  readonly pid: number
  /** A decimal number. */
  readonly clusterId: string
  readonly hasKeyspaces: boolean
  /** Missing if the owner is a tool, which does not know the application's settings. */
  readonly settings?: Settings | undefined
  /** The owner's custom modules and parts. */
  readonly components: readonly string[]
  /** True if the owner is a reader or a tool, and so steps down for a writer. */
  readonly yieldsToWriters?: boolean
  /** True if the owner only reads. Its time is stale, so it also steps down for a tool that writes. */
  readonly isReadOnly?: boolean
  /** False if the file system has none, so that only the openers of the owner's thread get this greeting. */
  readonly hasSocket?: boolean
}

export interface SocketHandlers {
  readonly greeting: Greeting
  /** Takes over a connection for gRPC or HTTP. */
  accept(socket: Socket): void
  onStepDownRequest(): void
}

export interface DirectoryListener {
  /** Starts to serve connections, including those that have waited for the node to open. */
  serve(handlers: SocketHandlers): void
  /** New connections wait until `close`. */
  suspend(): void
  /** Ends all connections, which tells the other openers to take over. */
  close(): void
}

/** Each removes the socket file of a listener. */
const removers = new Set<() => void>()

function removeAllFiles(): void {
  for (const remove of removers) remove()
}

/** The caller must hold the lock of the directory until it has closed the listener. @throws a system error */
export async function listenInDirectory(directory: string): Promise<DirectoryListener> {
  const file = join(directory, socketFileName)
  const sockets = new Set<Socket>()
  const waiting: (() => void)[] = []
  let handlers: SocketHandlers | undefined
  let connectionCount = 0

  const dispatch = (socket: Socket, kind: string | undefined): void => {
    if (socket.destroyed) return
    if (handlers === undefined) waiting.push(() => dispatch(socket, kind))
    else if (kind === connectionKinds.greeting) greet(socket, handlers)
    else if (kind === connectionKinds.calls) handlers.accept(socket)
    else socket.destroy()
  }

  const server = createServer((socket) => {
    sockets.add(socket.unref())
    Object.defineProperties(socket, { remoteAddress: { value: 'local' }, remotePort: { value: ++connectionCount } })
    socket.on('error', () => socket.destroy()).once('close', () => sockets.delete(socket))
    socket.once('readable', () => dispatch(socket, socket.read(1)?.toString()))
  }).unref()

  // Closing a server deletes the path on which it listened, even if that has since become another owner's.
  const newName = `${socketFileName}.new`
  const newFile = join(directory, newName)
  await unlink(newFile).catch((error) => {
    if (error.code !== 'ENOENT') throw error
  })
  if (process.platform === 'win32') await writeFile(newFile, `\\\\.\\pipe\\stratakv-${randomUUID()}`)
  // Without `exclusive`, a worker of node:cluster would ask the primary process to listen.
  await withSocketPath(directory, newName, (path) => once(server.listen({ path, exclusive: true }), 'listening'))
  const { ino } = await renameWithRetry(newFile, file)
    .then(() => lstat(file, { bigint: true }))
    .catch((error) => {
      server.close()
      throw error
    })

  const removeFile = () => {
    removers.delete(removeFile)
    if (removers.size === 0) process.off('exit', removeAllFiles)
    try {
      // Not `rmSync`, and with `bigint`: Node's `realpathSync` stops following symbolic links if the last plain `stat`
      // of the process found a socket, which breaks the application's next import in pnpm's layout.
      if (lstatSync(file, { bigint: true }).ino === ino) unlinkSync(file)
    } catch {
      // The next owner replaces it.
    }
  }

  // Accepting can fail for lack of file descriptors. The other process retries.
  server.on('error', () => {})
  removers.add(removeFile)
  // A leftover socket is harmless, but tools such as `fs.cp` refuse to copy it.
  if (removers.size === 1) process.on('exit', removeAllFiles)

  return {
    serve(given) {
      handlers = given
      for (const resume of waiting.splice(0)) resume()
    },
    suspend() {
      handlers = undefined
    },
    close() {
      removeFile()
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}

function greet(socket: Socket, { greeting, onStepDownRequest }: SocketHandlers): void {
  socket.on('data', (chunk) => (chunk.toString() === stepDownRequest ? onStepDownRequest() : socket.destroy()))
  socket.resume().write(`${JSON.stringify(greeting)}\n`)
}

/** Asks the owner that has greeted on `socket` to give up the directory, and waits until the connection ends. */
export async function requestStepDown(socket: Socket): Promise<void> {
  if (!socket.destroyed) await new Promise((resolve) => socket.once('close', resolve).write(stepDownRequest))
}

/** @throws a system error, such as ECONNREFUSED if there is no owner */
export function connectToOwner(directory: string, kind: keyof typeof connectionKinds, clock: Clock): Promise<Socket> {
  return withSocketPath(directory, socketFileName, async (path) => {
    const socket = connect(path)
    if (clock.keepAlive !== undefined) socket.unref()
    await once(socket, 'connect')
    socket.on('error', () => socket.destroy())
    // Node aborts if HTTP/2 takes over a socket with a write in flight, and a named pipe never completes one at once.
    await new Promise<void>((resolve, reject) =>
      socket.write(connectionKinds[kind], (error) => (error ? reject(error) : resolve())),
    )
    return socket
  })
}

/** Resolves to `undefined` if the connection closes first. @throws SyntaxError */
export async function readGreeting(socket: Socket): Promise<Greeting | undefined> {
  if (socket.destroyed) return undefined
  const line = await new Promise<string | undefined>((resolve) => {
    let text = ''
    socket.setEncoding('utf8').once('close', () => resolve(undefined))
    socket.on('data', (chunk) => {
      text += chunk
      if (text.endsWith('\n')) resolve(text)
    })
  })
  return line === undefined ? undefined : JSON.parse(line)
}

async function withSocketPath<T>(directory: string, name: string, use: (path: string) => Promise<T>): Promise<T> {
  const file = join(directory, name)
  if (process.platform === 'win32') return use(await readFile(file, 'utf8'))
  if (Buffer.byteLength(file) <= maxSocketPathBytes) return use(file)
  const temporary = await mkdtemp(join(Buffer.byteLength(tmpdir()) < 65 ? tmpdir() : '/tmp', 'stratakv-'))
  try {
    await symlink(directory, join(temporary, 'd'))
    return await use(join(temporary, 'd', name))
  } finally {
    // An error must not replace the result, because the caller could then not close the socket.
    await rm(temporary, { recursive: true }).catch(() => {})
  }
}
