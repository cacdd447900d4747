import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer as createHttpServer, request as sendRequest } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { S3 } from '@aws-sdk/client-s3'
import { sleep, systemClock } from '@stratakv/core'

const version = '4.18'
const prefix = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'stratakv', `seaweedfs-${version}`)
const weed = join(prefix, 'bin', 'weed')

/** In CI, a missing tool fails the test instead of skipping it. */
export const canRunS3Server =
  Boolean(process.env.CI) || existsSync(weed) || spawnSync('micromamba', ['--version']).status === 0

export const credentials = { accessKeyId: 'backup', secretAccessKey: 'only-for-tests' }

export interface S3Server extends AsyncDisposable {
  readonly endpoint: string
  readonly client: S3
}

/** Starts SeaweedFS on loopback, with one bucket. It is installed from conda-forge on first use. */
export async function startS3Server(bucket: string): Promise<S3Server> {
  if (!existsSync(weed)) {
    const args = ['create', '--quiet', '--yes', '--prefix', prefix, '--override-channels', '--channel', 'conda-forge']
    await promisify(execFile)('micromamba', [...args, `seaweedfs=${version}`])
  }
  const directory = await mkdtemp(join(tmpdir(), 'stratakv-s3-'))
  const { accessKeyId: accessKey, secretAccessKey: secretKey } = credentials
  const identity = {
    name: 'backup',
    credentials: [{ accessKey, secretKey }],
    actions: ['Admin', 'Read', 'Write', 'List'],
  }
  await writeFile(join(directory, 's3.json'), JSON.stringify({ identities: [identity] }))
  const portFlags = ['s3', 'master', 'volume', 'filer'].flatMap((name) => [`-${name}.port`, `-${name}.port.grpc`])
  const ports = await freePorts(portFlags.length)
  const server = spawn(
    weed,
    [
      ...['server', '-s3', '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-dir=.', '-s3.config=s3.json', '-s3.port.iceberg=0'],
      ...['-master.telemetry=false', '-master.volumeSizeLimitMB=64', '-volume.max=20', '-volume.minFreeSpace=0'],
      ...[`-filer.localSocket=${directory}/filer.sock`, `-s3.localSocket=${directory}/s3.sock`],
      ...portFlags.map((flag, index) => `${flag}=${ports[index]}`),
    ],
    { cwd: directory, stdio: ['ignore', 'ignore', 'pipe'] },
  )
  let log = ''
  server.stderr.on('data', (chunk) => {
    log = (log + chunk).slice(-4000)
  })
  const exited = once(server, 'close')
  const endpoint = `http://127.0.0.1:${ports[0]}`
  const client = new S3({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials })
  const isReady = async () =>
    server.exitCode !== null || (await client.createBucket({ Bucket: bucket }).then(Boolean, () => false))
  while (!(await isReady())) await sleep(systemClock(), 500)
  if (server.exitCode !== null) throw new Error(`SeaweedFS exited:\n${log}`)
  return {
    endpoint,
    client,
    async [Symbol.asyncDispose]() {
      client.destroy()
      server.kill('SIGKILL')
      await exited
      await rm(directory, { recursive: true })
    },
  }
}

/** Starts a proxy on loopback that responds with HTTP 503 while `isDown` is set. */
export async function startS3Proxy({
  endpoint,
}: S3Server): Promise<{ readonly endpoint: string; isDown: boolean } & Disposable> {
  const server = createHttpServer((request, response) => {
    if (proxy.isDown) return void response.writeHead(503).end()
    const { method, headers } = request
    const forwarded = sendRequest(`${endpoint}${request.url}`, { method, headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
    )
    request.pipe(forwarded).on('error', () => response.destroy())
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const proxy = {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    isDown: false,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  }
  return proxy
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}
