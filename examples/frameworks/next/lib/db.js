import { open } from '@stratakv/kv'

// A hot reload runs this again, and so does each worker of `next build`. They all share the directory.
export const db = await open(process.env.DATABASE ?? './data')
export const greeting = 'Hello'
