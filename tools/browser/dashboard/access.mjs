// A store that other machines can reach requires the token, either in a form (usable by keyboard alone) or in the URL
// that it prints. A cross-site page cannot change anything, even though the browser is signed in.
import { spawn } from 'node:child_process'
import { createServer } from 'node:http'
import { networkInterfaces } from 'node:os'
import { fileURLToPath } from 'node:url'
import { startPlayground } from '../playground.mjs'

const command = fileURLToPath(new URL('../../../packages/stratakv/dist/main.js', import.meta.url))

export default async function visitAccess({ page, fail, screenshot, checkAccessibility }) {
  // A cluster of its own: the store that joins it is gone afterwards, and other visits would find it missing.
  const cluster = await startPlayground(['--stores', '2', '--memory'])
  const store = await startExposedStore(cluster.pd)
  const browser = page.context().browser()
  const windows = []
  const openWindow = async (options) => {
    const context = await browser.newContext(options)
    windows.push(context)
    return context.newPage()
  }
  try {
    // 1. A user with only the URL gets the form, and is then redirected to the requested page.
    const visitor = await openWindow({ viewport: { width: 390, height: 844 }, colorScheme: 'dark' })
    await visitor.goto(`${store.origin}/dashboard/?page=stores`)
    await visitor.getByLabel('Access token').waitFor()
    await checkAccessibility(visitor)
    await screenshot('sign-in-phone', visitor)
    await visitor.keyboard.type('a wrong one')
    await visitor.keyboard.press('Enter')
    await visitor.getByRole('alert').waitFor()
    await checkAccessibility(visitor)
    await visitor.setViewportSize({ width: 1280, height: 900 })
    await visitor.emulateMedia({ colorScheme: 'light' })
    await screenshot('rejected-desktop', visitor)
    await visitor.keyboard.type(store.token)
    await visitor.keyboard.press('Enter')
    await visitor.locator('tbody tr').first().waitFor()
    if (visitor.url() !== `${store.origin}/dashboard/?page=stores`) fail(`signing in leads to ${visitor.url()}`)
    const cookies = await visitor.context().cookies()
    if (cookies.some(({ httpOnly, sameSite }) => !httpOnly || sameSite !== 'Strict'))
      fail('scripts can read the cookie')

    // 2. The printed URL needs no form, and the token does not stay in it.
    const operator = await openWindow({})
    await operator.goto(`${store.origin}/dashboard/?page=stores&token=${store.token}`)
    await operator.locator('tbody tr').first().waitFor()
    if (operator.url().includes('token')) fail(`the token stays in the address: ${operator.url()}`)

    // 3. A page on another port of the same host sends the cookie, but its request is still rejected.
    const evil = await startEvilSite(new URL(store.origin).hostname)
    try {
      await operator.goto(evil.origin)
      await operator.evaluate(async (target) => {
        const options = {
          method: 'POST',
          mode: 'no-cors',
          credentials: 'include',
          body: '{"pessimistic-txn.pipelined":false}',
        }
        await fetch(`${target}/config`, options)
      }, store.origin)
      const { 'pessimistic-txn': settings } = await (await fetch(`${store.origin}/config`)).json()
      if (settings.pipelined !== true) fail('a page of another site has changed the configuration')
    } finally {
      evil.close()
    }

    // 4. The other nodes show this store too: they know the token.
    const { stores } = await (await fetch(`http://${cluster.stores[0].status}/dashboard/api/pd/stores`)).json()
    const { id } = stores.map((each) => each.store).find(({ address }) => address === store.address)
    const locks = await fetch(`http://${cluster.stores[0].status}/dashboard/api/stores/${id}/locks`)
    if (locks.status !== 200) fail(`another node gets ${locks.status}: ${await locks.text()}`)
  } finally {
    for (const context of windows) await context.close()
    await store.stop()
    await cluster.stop()
  }
}

/** Starts a store whose status port other machines can reach, and resolves when it serves. */
async function startExposedStore(pd) {
  const flags = ['--memory', '--addr', '127.0.0.1:0', '--status-addr', '0.0.0.0:0', '--pd-endpoints', pd]
  const node = spawn(process.execPath, [command, 'server', ...flags], { stdio: ['ignore', 'pipe', 'inherit'] })
  let output = ''
  for await (const chunk of node.stdout.iterator({ destroyOnReturn: false })) {
    output += chunk
    if (output.includes('Ctrl-C')) break
  }
  const url = new URL(/dashboard +(\S+)/.exec(output)[1])
  // Browsers trust 127.0.0.1 more than other addresses, and send more headers with requests to it.
  const outside = Object.values(networkInterfaces())
    .flat()
    .find(({ family, internal }) => family === 'IPv4' && !internal)
  return {
    origin: `http://${outside?.address ?? url.hostname}:${url.port}`,
    token: url.searchParams.get('token'),
    address: /store +(\S+)/.exec(output)[1],
    async stop() {
      const ended = new Promise((resolve) => node.once('exit', resolve))
      node.kill('SIGINT')
      await ended
    },
  }
}

async function startEvilSite(host) {
  const server = createServer((_request, response) => response.setHeader('content-type', 'text/html').end('<p>Hello'))
  await new Promise((resolve) => server.listen(0, host, resolve))
  return { origin: `http://${host}:${server.address().port}`, close: () => server.close() }
}
