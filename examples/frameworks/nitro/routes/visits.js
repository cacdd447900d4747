import { open } from '@stratakv/kv'
import { defineEventHandler } from 'h3'
import { useStorage } from 'nitropack/runtime'

// The same directory as that of the storage `notes`.
const opening = open('./data')

export default defineEventHandler(async () => {
  const notes = useStorage('notes')
  const previous = await notes.getItem('last-visit')
  const visits = await (await opening).increment(['visits'])
  await notes.setItem('last-visit', { visits })
  return { visits, previous }
})
