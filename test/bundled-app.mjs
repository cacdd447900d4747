// An application that embeds a node with all modules and checks that they work. It is run as a bundle, by
// bundling.test.ts from the sources and by `node tools/run.mjs packages/lint.mjs` from the installed packages.
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { systemClock } from '@stratakv/core'
import { dashboard } from '@stratakv/dashboard'
import { defaultModules, StorageNode } from '@stratakv/server'
import { profiler, statusServer } from '@stratakv/status-server'
import { pinoLogger } from '@stratakv/telemetry'

async function main(name) {
  const anyPort = '127.0.0.1:0'
  const log = { path: `${name}.log`, maxSizeBytes: 0, maxDays: 0, maxBackupCount: 0 }
  const options = {
    dataDir: `${name}-data`,
    configFile: `${name}.toml`,
    config: { 'server.addr': anyPort, 'server.status-addr': anyPort, 'embedded-pd.addr': anyPort },
    modules: [...defaultModules(), statusServer(), profiler(), dashboard()],
    logger: pinoLogger({ clock: systemClock() }, { level: 'info', format: 'text', output: log }),
    processMetrics: true,
  }
  await writeFile(options.configFile, '')
  const first = await StorageNode.open(options)
  await first.txn((txn) => txn.put('city', 'Ulm'))
  await first.close()

  const node = await StorageNode.open(options)
  const { pd, status } = await node.serve()
  const get = async (url) => {
    const response = await fetch(url)
    const text = await response.text()
    assert.equal(response.status, 200, `${url}: ${text}`)
    return text
  }
  assert.equal(new TextDecoder().decode(await node.txn((txn) => txn.get('city'))), 'Ulm')
  assert.equal(JSON.parse(await get(`http://${pd}/pd/api/v1/stores`)).count, 1)
  assert.match(await get(`http://${status}/metrics`), /process_cpu_seconds_total[\s\S]*tikv_scheduler/)
  assert.ok(await get(`http://${status}/debug/pprof/profile?seconds=1`))
  assert.ok(await get(`http://${status}/debug/pprof/heap`))
  const { url } = node.module(dashboard())
  assert.match(await get(url), /dashboard\.js/)
  for (const file of ['dashboard.js', 'dashboard.css', 'profile-worker.js']) assert.ok(await get(url + file))
  await node.changeConfig({ 'pessimistic-txn.wait-for-lock-timeout': '2s' })
  assert.match(await readFile(options.configFile, 'utf8'), /wait-for-lock-timeout/)
  await node.close()
  assert.match(await readFile(log.path, 'utf8'), /file I\/O backend/)
  assert.ok(!('require' in globalThis))
  console.log('the bundled node works')
}

// CommonJS has no top-level await.
main(process.argv[1])
