import { spawnSync } from 'node:child_process'

/** Returns why this machine cannot create network namespaces, or `undefined` if it can. */
export function networkNamespaceSkipReason(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'network namespaces need Linux and root'
  const name = `strata-probe-${process.pid}`
  const probe = `ip netns add ${name} && ip link add ${name.slice(-12)} type bridge && ip link del ${name.slice(-12)}; s=$?; ip netns del ${name} 2>/dev/null; exit $s`
  return spawnSync('sh', ['-c', probe]).status === 0
    ? undefined
    : 'ip(8) is not permitted to create namespaces and bridges here'
}

/**
 * Several hosts, each a network namespace with two interfaces. `hostAddress` is on a network shared by all hosts and
 * this process, from which a host can be isolated. `managementAddress` links the host to this process only and is never
 * partitioned.
 */
export class PartitionedNetwork implements Disposable {
  /** Address of this process on the shared network. */
  readonly address: string
  readonly #id: string
  readonly #prefix: string
  readonly #count: number

  /** @param subnet a number that no concurrent test uses; the networks are 10.`subnet`.0, 10.`subnet`.1 and so on */
  constructor(count: number, subnet: number) {
    this.#id = `sk${process.pid % 10_000}`
    this.#prefix = `10.${subnet}`
    this.#count = count
    this.address = `${this.#prefix}.0.254`
    const id = this.#id
    run(`ip link add ${id}b type bridge && ip addr add ${this.address}/24 dev ${id}b && ip link set ${id}b up`)
    for (let host = 1; host <= count; host++) {
      const [ns, shared, back] = [this.namespace(host), `${id}s${host}`, `${id}m${host}`]
      run(`ip netns add ${ns} && ip -n ${ns} link set lo up`)
      run(`ip link add ${shared} type veth peer name eth0 netns ${ns} && ip link set ${shared} master ${id}b up`)
      run(`ip -n ${ns} addr add ${this.hostAddress(host)}/24 dev eth0 && ip -n ${ns} link set eth0 up`)
      run(
        `ip link add ${back} type veth peer name eth1 netns ${ns} && ip addr add ${this.#prefix}.${host}.1/30 dev ${back}`,
      )
      run(
        `ip link set ${back} up && ip -n ${ns} addr add ${this.managementAddress(host)}/30 dev eth1 && ip -n ${ns} link set eth1 up`,
      )
    }
  }

  /** Name of a host's network namespace. Hosts are numbered from 1. */
  namespace(host: number): string {
    return `${this.#id}h${host}`
  }

  hostAddress(host: number): string {
    return `${this.#prefix}.0.${host}`
  }

  managementAddress(host: number): string {
    return `${this.#prefix}.${host}.2`
  }

  isolate(host: number): void {
    run(`ip link set ${this.#id}s${host} down`)
  }

  heal(host: number): void {
    run(`ip link set ${this.#id}s${host} up`)
  }

  [Symbol.dispose](): void {
    for (let host = 1; host <= this.#count; host++) spawnSync('ip', ['netns', 'del', this.namespace(host)])
    spawnSync('ip', ['link', 'del', `${this.#id}b`])
  }
}

function run(script: string): void {
  const { status, stderr } = spawnSync('sh', ['-ec', script], { encoding: 'utf8' })
  if (status !== 0) throw new Error(`${script}: ${stderr}`)
}
