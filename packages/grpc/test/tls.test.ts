// @module-tag slow
import { X509Certificate } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { connect as connectHttp2 } from 'node:http2'
import { Agent, request as httpsRequest } from 'node:https'
import { connect as connectTls, type TLSSocket } from 'node:tls'
import { Client, credentials } from '@grpc/grpc-js'
import {
  type ChannelSecurityOptions,
  type RpcStatusError,
  rpcStatus,
  streaming,
  systemClock,
  systemRandom,
  unary,
} from '@stratakv/core'
import {
  type SecurityFilesError,
  ServerSecurity,
  startRpcServer,
  SecurityFilesError as UnusableFiles,
} from '@stratakv/grpc'
import { grpcRpc } from '@stratakv/grpc/channel'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { type Authority, type CertificateDirectory, certificateDirectory, createAuthority } from './certificates.ts'

const clock = systemClock()
const raw = { encode: (message: Uint8Array) => message, decode: (bytes: Uint8Array) => bytes }
const get = { path: '/test.Raw/Get', kind: 'unary', request: raw, response: raw } as const
const chat = { path: '/test.Raw/Chat', kind: 'bidi', request: raw, response: raw } as const
const message = Uint8Array.of(1, 2, 3)

let directory: CertificateDirectory
let authority: Authority
let foreign: Authority
let ca: string
let foreignCa: string

beforeAll(async () => {
  directory = await certificateDirectory()
  authority = await createAuthority('test authority')
  foreign = await createAuthority('another authority')
  ca = await directory.write('ca.pem', authority.cert)
  foreignCa = await directory.write('foreign-ca.pem', foreign.cert)
})
afterAll(() => directory.remove())

const undo: (() => unknown)[] = []
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step()
})

async function files(name: string, issued: { cert: string; key: string }) {
  return {
    certPath: await directory.write(`${name}.pem`, issued.cert),
    keyPath: await directory.write(`${name}.key`, issued.key),
  }
}

async function serve({
  mutual = false,
  allowed = [] as readonly string[],
  http1AllowsUnauthenticated = false,
  caPath = ca,
} = {}) {
  const rejections: string[] = []
  const unusable: SecurityFilesError[] = []
  const own = await files('server', await authority.issue({ name: 'server' }))
  const security = await ServerSecurity.open(
    { onRejected: (_peer, reason) => rejections.push(reason), onReloadError: (error) => unusable.push(error) },
    { ...own, ...(mutual ? { caPath } : {}), allowedCommonNames: allowed },
  )
  const methods = [
    unary(get, (bytes) => bytes),
    streaming(chat, (stream) => stream.onMessage((bytes) => stream.write(bytes))),
  ]
  const server = await startRpcServer(
    {
      clock,
      methods,
      security,
      http1AllowsUnauthenticated,
      onUnexpectedError: () => {},
      http1: (request, response) => {
        const names = security.commonNames(request.socket as TLSSocket)
        response.end(names === undefined ? 'http1' : `http1 for ${names}`)
      },
    },
    { host: '127.0.0.1', port: 0, maxReceiveBytes: 1024 ** 2, maxConcurrentStreams: 100 },
  )
  undo.push(() => server.close(0))
  return { server, own, rejections, unusable, address: `127.0.0.1:${server.port}` }
}

function channel(security: ChannelSecurityOptions) {
  const rpc = grpcRpc({ clock, random: systemRandom() }, { security })
  undo.push(() => rpc.close())
  return rpc
}

const failureOf = (call: unknown): Promise<RpcStatusError> =>
  Promise.resolve(call)
    .then(() => expect.unreachable('the call succeeded'))
    .catch((error) => error)

/** Performs a TLS handshake and returns the connected socket. */
function tlsHandshake(port: number, ALPNProtocols?: string[]): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const options = ALPNProtocols === undefined ? {} : { ALPNProtocols }
    const socket = connectTls({ host: '127.0.0.1', port, ca: authority.cert, ...options }, () => resolve(socket))
    socket.once('error', reject)
    undo.push(() => socket.destroy())
  })
}

async function presentedSerial(port: number): Promise<string> {
  const socket = await tlsHandshake(port, ['h2'])
  return new X509Certificate(socket.getPeerCertificate(true).raw).serialNumber
}

function httpsText(port: number, options: object = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    httpsRequest({ host: '127.0.0.1', port, ca: authority.cert, agent: false, ...options }, (response) => {
      response.setEncoding('utf8')
      let text = ''
      response.on('data', (part) => {
        text += part
      })
      response.on('end', () => resolve(text))
    })
      .on('error', reject)
      .end()
  })
}

describe('TLS on the shared port', () => {
  it('serves gRPC to our channel and other clients, as well as HTTP/1.1', async () => {
    const { server, address } = await serve()
    const rpc = channel({ caPath: ca })
    expect(await rpc.unary(address, get, message)).toEqual(Buffer.from(message))
    // grpc-js would send the IP address as the server name, which Node rejects.
    const client = new Client(address, credentials.createSsl(Buffer.from(authority.cert)), {
      'grpc.ssl_target_name_override': 'localhost',
    })
    undo.push(() => client.close())
    const response = await new Promise((resolve, reject) =>
      client.makeUnaryRequest(
        get.path,
        (bytes: Uint8Array) => Buffer.from(bytes),
        (bytes) => bytes,
        message,
        (error, bytes) => (error ? reject(error) : resolve(bytes)),
      ),
    )
    expect(response).toEqual(Buffer.from(message))
    expect(await httpsText(server.port)).toBe('http1')
    // First with curl's ALPN list, then without ALPN.
    expect((await tlsHandshake(server.port, ['h2', 'http/1.1'])).alpnProtocol).toBe('http/1.1')
    expect((await tlsHandshake(server.port, ['h2'])).alpnProtocol).toBe('h2')
    const httpSocket = await tlsHandshake(server.port)
    httpSocket.write('GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n')
    const chunks: Buffer[] = []
    for await (const chunk of httpSocket) chunks.push(chunk)
    expect(Buffer.concat(chunks).toString()).toMatch(/^HTTP\/1.1 200[\s\S]*http1$/)
    const unnamed = await tlsHandshake(server.port)
    const session = connectHttp2(`https://${address}`, { createConnection: () => unnamed })
    await new Promise((resolve) => session.once('remoteSettings', resolve))
    session.destroy()
  })

  it('is not mistaken for another server, and rejects plaintext', async () => {
    const { address, rejections } = await serve()
    const wrongAuthority = await failureOf(channel({ caPath: foreignCa }).unary(address, get, message))
    expect(wrongAuthority).toMatchObject({ status: rpcStatus.unavailable })
    expect(wrongAuthority.message).toMatch(/certificate|self.signed|verify/)
    const wrongName = await failureOf(channel({ caPath: ca, serverName: 'other-host' }).unary(address, get, message))
    expect(wrongName).toMatchObject({ status: rpcStatus.unavailable })
    expect(await channel({ caPath: ca, serverName: 'server' }).unary(address, get, message)).toHaveLength(3)
    const cleartext = grpcRpc({ clock, random: systemRandom() })
    undo.push(() => cleartext.close())
    expect(await failureOf(cleartext.unary(address, get, message))).toMatchObject({ status: rpcStatus.unavailable })
    expect(rejections.length).toBeGreaterThan(0)
  })

  it('requires client certificates and accepts only allowed ones', async () => {
    const { server, address, rejections } = await serve({ mutual: true, allowed: ['client-a', 'client-b'] })
    const a = await files('client-a', await authority.issue({ name: 'client-a' }))
    expect(await channel({ caPath: ca, ...a }).unary(address, get, message)).toHaveLength(3)
    const rejected = {
      'no certificate': {},
      'another name': await files('client-c', await authority.issue({ name: 'client-c' })),
      'another authority': await files('client-x', await foreign.issue({ name: 'client-a' })),
      expired: await files('expired', await authority.issue({ name: 'client-a', validFromDays: -3, validToDays: -2 })),
    }
    for (const [why, own] of Object.entries(rejected)) {
      const before = rejections.length
      const error = await failureOf(channel({ caPath: ca, ...own }).unary(address, get, message))
      expect(error, why).toMatchObject({ status: rpcStatus.unavailable })
      expect(rejections.length, why).toBe(before + 1)
      if (why === 'no certificate') expect(error.message).toMatch(/alert certificate required/)
    }
    expect(rejections[0]).toMatch(/did not return a certificate/)
    expect(rejections[1]).toBe('common name "client-c" is not allowed')
    expect(rejections[2]).toMatch(/^client certificate rejected: /)
    expect(rejections[3]).toBe('client certificate rejected: CERT_HAS_EXPIRED')
    await expect(httpsText(server.port)).rejects.toThrow()
  })

  it('can pass clients without a certificate to the HTTP/1.1 handler, while denying them gRPC', async () => {
    const { server, address, rejections } = await serve({
      mutual: true,
      allowed: ['client-a'],
      http1AllowsUnauthenticated: true,
    })
    const a = await authority.issue({ name: 'client-a' })
    expect(await httpsText(server.port)).toBe('http1')
    expect(await httpsText(server.port, a)).toBe('http1 for client-a')
    expect(await httpsText(server.port, await authority.issue({ name: 'client-c' }))).toBe('http1 for client-c')
    const expired = await authority.issue({ name: 'client-a', validFromDays: -3, validToDays: -2 })
    expect(await httpsText(server.port, expired)).toBe('http1')
    expect(await httpsText(server.port, await foreign.issue({ name: 'client-a' }))).toBe('http1')
    expect(await channel({ caPath: ca, ...(await files('a', a)) }).unary(address, get, message)).toHaveLength(3)
    const c = await files('c', await authority.issue({ name: 'client-c' }))
    for (const own of [{}, c]) {
      const error = await failureOf(channel({ caPath: ca, ...own }).unary(address, get, message))
      expect(error).toMatchObject({ status: rpcStatus.unavailable })
    }
    expect(rejections).toEqual([
      expect.stringMatching(/^client certificate missing or rejected/),
      'common name "client-c" is not allowed',
    ])
  })

  it('recognizes the certificate of a resumed session, and does not authorize one that had none', async () => {
    const { server } = await serve({ mutual: true, http1AllowsUnauthenticated: true })
    const own = await authority.issue({ name: 'client-a' })
    for (const [certificate, expected] of [
      [{}, 'http1'],
      [own, 'http1 for client-a'],
    ] as const) {
      const agent = new Agent({ keepAlive: false, maxCachedSessions: 10 })
      undo.push(() => agent.destroy())
      const reused: boolean[] = []
      const fetchNames = () =>
        new Promise<string>((resolve, reject) => {
          const options = { host: '127.0.0.1', port: server.port, ca: authority.cert, agent, ...certificate }
          const request = httpsRequest(options, (response) => {
            reused.push((response.socket as TLSSocket).isSessionReused())
            response.setEncoding('utf8').on('data', resolve)
          })
          request.on('error', reject).end()
        })
      expect([await fetchNames(), await fetchNames()]).toEqual([expected, expected])
      expect(reused).toEqual([false, true])
    }
  })

  it('presents replaced certificates to new connections, and leaves existing ones alone', async () => {
    const { server, address, own, unusable } = await serve()
    const rpc = channel({ caPath: ca })
    const stream = rpc.stream(address, chat)
    const echoed = () =>
      new Promise<Uint8Array>((resolve) => {
        stream.onMessage(resolve)
        stream.write(message)
      })
    let hasEnded = false
    stream.onEnd(() => {
      hasEnded = true
    })
    await echoed()
    const before = await presentedSerial(server.port)
    const next = await authority.issue({ name: 'server' })
    // A new certificate is unusable until its key arrives, so the old pair stays in use.
    await writeFile(own.certPath, next.cert)
    expect(await presentedSerial(server.port)).toBe(before)
    expect(await presentedSerial(server.port)).toBe(before)
    expect(unusable.map((error) => error.paths)).toEqual([[own.certPath, own.keyPath]])
    await writeFile(own.keyPath, next.key)
    expect(await presentedSerial(server.port)).toBe(new X509Certificate(next.cert).serialNumber)
    await writeFile(own.certPath, 'no certificate at all')
    expect(await presentedSerial(server.port)).toBe(new X509Certificate(next.cert).serialNumber)
    expect(unusable).toHaveLength(2)
    expect(await echoed()).toHaveLength(3)
    expect(hasEnded).toBe(false)
  })

  it('closes the connections whose CA has been removed, and only those', async () => {
    const caPath = await directory.write('changing-ca.pem', `${authority.cert}\n${foreign.cert}`)
    const { address, rejections } = await serve({ mutual: true, caPath })
    const open = async (name: string, issuer: Authority) => {
      const stream = channel({ caPath: ca, ...(await files(name, await issuer.issue({ name }))) }).stream(address, chat)
      const echo = () =>
        new Promise((resolve) => {
          stream.onMessage(resolve)
          stream.write(message)
        })
      const ended = new Promise((resolve) => stream.onEnd(resolve))
      await echo()
      return { echo, ended }
    }
    const [kept, distrusted] = [await open('kept', authority), await open('distrusted', foreign)]
    await writeFile(caPath, authority.cert)
    await distrusted.ended
    expect(await kept.echo()).toHaveLength(3)
    expect(rejections).toEqual(['the CA of the client certificate is no longer trusted'])
  })

  it('fails to start with unusable files', async () => {
    const deps = { onRejected: () => {}, onReloadError: () => {} }
    const missing = {
      certPath: directory.path('missing.pem'),
      keyPath: directory.path('missing.key'),
      allowedCommonNames: [],
    }
    await expect(ServerSecurity.open(deps, missing)).rejects.toThrow(UnusableFiles)
    const one = await files('one', await authority.issue({ name: 'server' }))
    const two = await files('two', await authority.issue({ name: 'server' }))
    const mixed = { certPath: one.certPath, keyPath: two.keyPath, allowedCommonNames: [] }
    await expect(ServerSecurity.open(deps, mixed)).rejects.toThrow(UnusableFiles)
  })

  it("uses a client's replaced certificate on its next connection", async () => {
    const { address } = await serve({ mutual: true, allowed: ['client-new'] })
    const own = await files('client', await authority.issue({ name: 'client-old' }))
    const rpc = channel({ caPath: ca, ...own })
    expect(await failureOf(rpc.unary(address, get, message))).toMatchObject({ status: rpcStatus.unavailable })
    const next = await authority.issue({ name: 'client-new' })
    await Promise.all([writeFile(own.certPath, next.cert), writeFile(own.keyPath, next.key)])
    await expect.poll(() => Promise.resolve(rpc.unary(address, get, message)).catch(() => undefined)).toHaveLength(3)
  })
})
