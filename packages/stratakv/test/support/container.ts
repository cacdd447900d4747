import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface ContainerOptions {
  /** Becomes the root directory. It outlives the container, so its writable directories act as volumes. */
  readonly root: string
  /** The result of `deploy/install.mjs`, mounted read-only at /opt/stratakv. */
  readonly installation: string
  readonly hostName: string
  /** `uid:gid`. */
  readonly user: string
  readonly env: Readonly<Record<string, string>>
  readonly command: readonly string[]
  /** False to run the command as a child of PID 1, as under systemd. Default: true. */
  readonly isInit?: boolean
}

/** The `PATH` of the base image. */
export const basePath = '/opt/node:/usr/sbin:/usr/bin:/sbin:/bin'

/** This machine's programs stand in for the base image. The mounts exist only in the container's mount namespace. */
const setUp = `
hostname "$1"; cd "$2"
mkdir -p etc dev proc sys opt/stratakv opt/node; touch opt/node/node
for name in usr bin sbin lib lib64; do
  if [ -d "/$name" ]; then mkdir -p "$name"; mount --bind -o ro "/$name" "$name"; fi
done
mount --bind -o ro "$3" opt/stratakv; mount --bind -o ro "$4" opt/node/node
mount --rbind /dev dev; mount -t proc proc proc
echo 'hosts: files' > etc/nsswitch.conf
shift 4; exec chroot . "$@"`

/** Replaces the name service of the container with this root, also while it runs. */
export function writeHosts(root: string, ipByName: Readonly<Record<string, string>>): void {
  mkdirSync(join(root, 'etc'), { recursive: true })
  const lines = Object.entries({ localhost: '127.0.0.1', ...ipByName }).map(([name, ip]) => `${ip} ${name}\n`)
  writeFileSync(join(root, 'etc', 'hosts'), lines.join(''))
}

/** A process with its own root directory, process ids and host name, in an existing network namespace. Needs root. */
export class Container implements AsyncDisposable {
  /** Standard output and standard error so far. */
  log = ''
  /** Resolves to the exit code. */
  readonly exited: Promise<number | null>
  readonly #child: ChildProcess
  readonly #asUser: readonly string[]
  readonly #isInit: boolean

  constructor(namespace: string, options: ContainerOptions) {
    const { root, installation, hostName, user, env, command, isInit = true } = options
    const [uid, gid] = user.split(':')
    mkdirSync(root, { recursive: true })
    this.#isInit = isInit
    this.#asUser = [
      ...['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups', '--no-new-privs'],
      ...['env', '-i', ...Object.entries({ PATH: basePath, ...env }).map((entry) => entry.join('='))],
    ]
    this.#child = spawn('ip', [
      ...['netns', 'exec', namespace, 'unshare', '--mount', '--uts', '--pid', '--fork'],
      ...['sh', '-ec', setUp, 'sh', hostName, root, installation, process.execPath],
      ...this.#asUser,
      ...(isInit ? [] : ['sh', '-c', '"$@"; exit $?', 'sh']),
      ...command,
    ])
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) stream.on('data', (text) => (this.log += text))
    this.exited = once(this.#child, 'close').then(([code]) => code)
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** Runs a command in the container, with its user and environment. */
  exec(...command: string[]): Promise<{ readonly code: unknown; readonly output: string }> {
    const args = [`--target=${childOf(this.#child.pid!)}`, '--mount', '--uts', '--net', '--pid', '--root', '--wd']
    return new Promise((resolve) =>
      execFile('nsenter', [...args, ...this.#asUser, ...command], (error, stdout, stderr) =>
        resolve({ code: error?.code ?? error?.signal ?? 0, output: stdout + stderr }),
      ),
    )
  }

  /** Sends a signal to the command, and resolves to the exit code. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const init = childOf(this.#child.pid!)
    process.kill(this.#isInit || signal === 'SIGKILL' ? init : childOf(init), signal)
    return this.exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.isRunning) await this.stop('SIGKILL')
  }
}

function childOf(pid: number): number {
  const child = Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10)
  if (Number.isNaN(child)) throw new Error(`process ${pid} has no child`)
  return child
}
