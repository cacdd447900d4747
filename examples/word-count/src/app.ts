import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { type Database, InvalidArgumentError } from '@stratakv/kv'
import { ZodError, z } from 'zod'
import { createAccounts } from './accounts.ts'
import { createJobs } from './jobs.ts'

const credentialsSchema = z.object({ email: z.email().max(254).toLowerCase(), password: z.string().min(8) })
const jobSchema = z.object({ text: z.string() })
const maxBodyLength = 64 * 1024
const pollIntervalMs = 100

export interface AppOptions {
  readonly port?: number
  readonly sessionTtlMs?: number
  readonly leaseMs?: number
}

async function readBody<T>(request: IncomingMessage, schema: z.ZodType<T>): Promise<T> {
  let body = ''
  for await (const chunk of request.setEncoding('utf8')) {
    body += chunk
    if (body.length > maxBodyLength) throw new SyntaxError('the request is too large')
  }
  return schema.parse(JSON.parse(body))
}

/** Starts the HTTP server and one worker. Any number of instances can share a cluster. */
export async function startApp(
  db: Database,
  { port = 0, sessionTtlMs = 3_600_000, leaseMs = 30_000 }: AppOptions = {},
) {
  const accounts = createAccounts(db, sessionTtlMs)
  const jobs = createJobs(db, leaseMs)

  async function sendEvents(userId: string, token: string, response: ServerResponse): Promise<void> {
    const closed = new AbortController()
    response.on('close', () => closed.abort())
    if (response.closed) return
    const batches = jobs.watch(userId, closed.signal).batches()
    // The first batch arrives once the subscription is established, and sends the headers.
    response.writeHead(200, { 'content-type': 'text/event-stream' })
    for await (const { changes } of batches) {
      // A batch arrives at least once a second, so the stream ends with its session.
      if ((await accounts.userIdOf(token)) === undefined) return
      const events = changes.map(({ key, value }) => `data: ${JSON.stringify({ id: key[1], ...value })}\n\n`)
      if (!response.write(events.join('') || ':\n\n')) await once(response, 'drain', { signal: closed.signal })
    }
  }

  async function route(request: IncomingMessage, response: ServerResponse): Promise<[number, unknown] | undefined> {
    const { pathname, searchParams } = new URL(`http://localhost${request.url}`)
    const endpoint = `${request.method} ${pathname}`
    if (endpoint === 'POST /users') {
      const { email, password } = await readBody(request, credentialsSchema)
      const id = await accounts.signUp(email, password)
      return id === undefined ? [409, { error: 'this address is taken' }] : [201, { id }]
    }
    if (endpoint === 'POST /sessions') {
      const { email, password } = await readBody(request, credentialsSchema)
      const token = await accounts.logIn(email, password)
      return token === undefined ? [401, { error: 'wrong address or password' }] : [201, { token }]
    }
    const token = request.headers.authorization?.replace(/^Bearer /, '') ?? ''
    const userId = await accounts.userIdOf(token)
    if (userId === undefined) return [401, { error: 'log in first' }]
    switch (endpoint) {
      case 'DELETE /sessions':
        return [200, { count: await accounts.logOutEverywhere(userId) }]
      case 'POST /jobs':
        return [202, { id: await jobs.submit(userId, (await readBody(request, jobSchema)).text) }]
      case 'GET /jobs': {
        const { entries, cursor } = await jobs.page(userId, searchParams.get('cursor') ?? undefined)
        return [200, { jobs: entries.map(({ key, value }) => ({ id: key[1], ...value })), cursor }]
      }
      case 'GET /events':
        await sendEvents(userId, token, response)
        return undefined
      default:
        return [404, { error: 'not found' }]
    }
  }

  const server = createServer(async (request, response) => {
    const result = await route(request, response).catch((error): [number, unknown] => {
      const isInvalid =
        error instanceof ZodError || error instanceof SyntaxError || error instanceof InvalidArgumentError
      return [isInvalid ? 400 : 503, { error: error.message }]
    })
    if (result === undefined || response.headersSent) response.end()
    else response.writeHead(result[0], { 'content-type': 'application/json' }).end(JSON.stringify(result[1]))
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')

  let isStopping = false
  async function work(): Promise<void> {
    while (!isStopping) {
      try {
        const claimed = await jobs.claim()
        if (claimed !== undefined) {
          const { text } = claimed.job
          await jobs.complete(claimed.lease, { text, wordCount: text.match(/\S+/g)?.length ?? 0 })
          continue
        }
      } catch (error) {
        console.error('the worker failed, and will retry:', error)
      }
      await delay(pollIntervalMs)
    }
  }
  const working = work()

  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      isStopping = true
      server.close()
      server.closeAllConnections()
      await working
    },
  }
}
