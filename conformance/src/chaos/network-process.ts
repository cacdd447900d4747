// The process of a `Network`. It responds to each request with a number.
import { LinkProxy, type LinkState } from './link-proxy.ts'

/**
 * `add` starts a proxy, and responds with its port. `set` changes the state of the proxies with these ports, and
 * responds with the number of chunks that they have blocked so far.
 */
export type NetworkRequest =
  | { readonly kind: 'add'; readonly targetPort: number }
  | { readonly kind: 'set'; readonly ports: readonly number[]; readonly state: LinkState }

const proxies = new Map<number, LinkProxy>()

process.on('message', async ({ id, request }: { id: number; request: NetworkRequest }) =>
  process.send!({ id, result: await handle(request) }),
)
process.on('disconnect', () => process.exit())

async function handle(request: NetworkRequest): Promise<number> {
  if (request.kind === 'add') {
    const proxy = new LinkProxy(request.targetPort)
    const port = await proxy.listen()
    proxies.set(port, proxy)
    return port
  }
  const selected = request.ports.map((port) => proxies.get(port)!)
  for (const proxy of selected) proxy.setState(request.state)
  return selected.reduce((sum, proxy) => sum + proxy.blockedCount, 0)
}
