import { type Database, open } from '@stratakv/kv'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startApp } from '../src/app.ts'
import { createJobs, type Job } from '../src/jobs.ts'

export interface Deployment {
  readonly location: string
  /** Called while requests are in flight. The later tests run on what it leaves. */
  injectFault?(): Promise<void>
  stop?(): Promise<void>
}

interface Body {
  readonly id: string
  readonly token: string
  readonly count: number
  readonly cursor?: string
  readonly jobs: (Job & { id: string })[]
}

async function call(url: string, endpoint: string, { token = '', body }: { token?: string; body?: object }) {
  const [method, path] = endpoint.split(' ') as [string, string]
  const headers = { authorization: `Bearer ${token}` }
  const response = await fetch(url + path, { method, headers, body: body === undefined ? null : JSON.stringify(body) })
  return { status: response.status, ...((await response.json()) as Body) }
}

const credentials = (name: string) => ({ body: { email: `${name}@example.com`, password: 'correct horse' } })

async function newSession(url: string, name: string): Promise<string> {
  await call(url, 'POST /users', credentials(name))
  return (await call(url, 'POST /sessions', credentials(name))).token
}

async function allJobs(url: string, token: string, cursor?: string): Promise<Body['jobs']> {
  const page = await call(url, cursor === undefined ? 'GET /jobs' : `GET /jobs?cursor=${cursor}`, { token })
  return page.cursor === undefined ? page.jobs : [...page.jobs, ...(await allJobs(url, token, page.cursor))]
}

async function* events(response: Response): AsyncGenerator<Job & { id: string }> {
  let text = ''
  for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
    const messages = (text + chunk).split('\n\n')
    text = messages.pop()!
    for (const message of messages) if (message.startsWith('data: ')) yield JSON.parse(message.slice(6))
  }
}

/** The tests of the application. They know nothing about the deployment but its location. */
export function appCases(deploy: () => Promise<Deployment>): void {
  let deployment: Deployment
  let db: Database
  beforeAll(async () => {
    deployment = await deploy()
    db = await open(deployment.location)
  })
  afterAll(async () => {
    await db?.close()
    await deployment?.stop?.()
  })

  it('completes every accepted job once on two instances, and streams the updates in order', async () => {
    await using first = await startApp(db)
    await using second = await startApp(db)
    const token = await newSession(first.url, 'ada')
    const stream = await fetch(`${second.url}/events`, { headers: { authorization: `Bearer ${token}` } })
    const wordCounts = new Map<string, number>()
    let fault: Promise<void> | undefined
    const submit = async (url: string, offset: number) => {
      for (let wordCount = offset; wordCount < 40; wordCount += 4) {
        if (wordCount === 20) fault = deployment.injectFault?.()
        const { status, id } = await call(url, 'POST /jobs', { token, body: { text: 'word '.repeat(wordCount) } })
        expect(status).toBe(202)
        wordCounts.set(id, wordCount)
        if (wordCount === 20) await fault
      }
    }
    await Promise.all([first, second, first, second].map(({ url }, offset) => submit(url, offset)))

    const updates = new Map<string, (number | undefined)[]>()
    let updateCount = 0
    for await (const { id, wordCount } of events(stream)) {
      updates.set(id, [...(updates.get(id) ?? []), wordCount])
      if (++updateCount === 80) break
    }
    expect(updates).toEqual(new Map([...wordCounts].map(([id, wordCount]) => [id, [undefined, wordCount]])))
    expect(new Map((await allJobs(first.url, token)).map(({ id, wordCount }) => [id, wordCount]))).toEqual(wordCounts)
    expect((await db.page(['queue'])).entries).toEqual([])
    expect(await allJobs(first.url, await newSession(first.url, 'someone-else'))).toEqual([])
    expect((await call(first.url, 'GET /jobs?cursor=nonsense', { token })).status).toBe(400)
  })

  it('gives an address to exactly one of several concurrent sign-ups', async () => {
    await using app = await startApp(db)
    const names = ['grace', 'Grace', 'GRACE', 'grace', 'grace']
    const responses = await Promise.all(names.map((name) => call(app.url, 'POST /users', credentials(name))))
    expect(responses.map(({ status }) => status).sort()).toEqual([201, 409, 409, 409, 409])
    const wrong = { body: { ...credentials('grace').body, password: 'battery staple' } }
    expect((await call(app.url, 'POST /sessions', wrong)).status).toBe(401)
  })

  it('expires a session together with its index entry', async () => {
    await using app = await startApp(db)
    await using brief = await startApp(db, { sessionTtlMs: 50 })
    const [token, briefToken] = [await newSession(app.url, 'edsger'), await newSession(brief.url, 'edsger')]
    await expect.poll(async () => (await call(app.url, 'GET /jobs', { token: briefToken })).status).toBe(401)
    const stream = await fetch(`${app.url}/events`, { headers: { authorization: `Bearer ${token}` } })
    expect(await call(brief.url, 'DELETE /sessions', { token })).toEqual({ status: 200, count: 1 })
    expect((await call(app.url, 'GET /jobs', { token })).status).toBe(401)
    expect(await events(stream).next()).toMatchObject({ done: true })
  })

  it('takes over the job of a stalled worker, and rejects its late result', async () => {
    const stalled = createJobs(db, 50)
    const id = await stalled.submit('barbara', 'two words')
    const { lease, job } = (await stalled.claim())!
    await using _app = await startApp(db)
    await expect.poll(() => db.get(['jobs', 'barbara', id])).toMatchObject({ wordCount: 2 })
    expect(await stalled.complete(lease, { ...job, wordCount: -1 })).toBe(false)
  })
}
