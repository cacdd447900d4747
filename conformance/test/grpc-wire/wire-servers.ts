import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { startRpcServer } from '@stratakv/grpc'
import { simulatedClock } from '@stratakv/testkit'
import { buildGo } from '../../src/go-toolchain.ts'
import { wireService } from './wire-service.ts'

/** A server of the test service. It accepts requests of 1,000 bytes, and two calls at a time per connection. */
export interface WireServer {
  readonly port: number
  /** Advances the server's clock. grpc-go's clock advances by itself. */
  advance(ms: number): Promise<void>
  /** Begins a graceful shutdown. */
  drain(): void
  /** Shuts down without waiting for calls. */
  stop(): Promise<void>
}

export async function startOurServer(): Promise<WireServer> {
  const clock = simulatedClock()
  const graceMs = 1000
  const server = await startRpcServer(
    { clock, methods: wireService(), onUnexpectedError: () => {} },
    { host: '127.0.0.1', port: 0, maxReceiveBytes: 1000, maxConcurrentStreams: 2 },
  )
  return {
    port: server.port,
    advance: async (ms) => void (await clock.advance(ms)),
    drain: () => void server.close(graceMs),
    async stop() {
      await Promise.all([server.close(0), clock.advance(graceMs)])
    },
  }
}

/** The program in conformance/grpc-go. It runs one server at a time. */
export interface GrpcGo {
  startServer(sendsPings: boolean): Promise<WireServer>
  /** Decodes an HPACK block that does not use the dynamic table. */
  decodeHeaders(block: Buffer): Promise<Record<string, string>>
  close(): void
}

export async function startGrpcGo(): Promise<GrpcGo> {
  const pathOf = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url))
  const child = spawn(await buildGo(pathOf('grpc-go'), '.', pathOf('.bin/grpc-go')), {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const replies = createInterface(child.stdout)[Symbol.asyncIterator]()
  const ask = async (command: string): Promise<string> => {
    child.stdin.write(`${command}\n`)
    return (await replies.next()).value!
  }
  return {
    startServer: async (sendsPings) => ({
      port: Number(await ask(sendsPings ? 'start keepalive' : 'start')),
      advance: async () => {},
      drain: () => void ask('drain'),
      stop: async () => void (await ask('stop')),
    }),
    decodeHeaders: async (block) => JSON.parse(await ask(`decode ${block.toString('hex')}`)),
    close: () => void child.stdin.end(),
  }
}
