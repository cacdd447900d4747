import { once } from 'node:events'
import { open } from '@stratakv/kv'
import { startApp } from './app.ts'

await using db = await open(process.argv[2] ?? './data')
await using app = await startApp(db, { port: Number(process.env.PORT ?? 3000) })
console.log(`listening on ${app.url}`)
await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')])
