import {
  appendThread,
  applyThread,
  type Entry,
  type HardState,
  type Message,
  type NodeId,
  type Ready,
  type Snapshot,
} from '@stratakv/raft'
import { entryName, formatChanges, formatConfState, formatId, messageName, roleName } from '@stratakv/raft/internal'
import { scenarioConfChanges } from './conf-changes.ts'

/** Formats a Ready as in etcd's scenario files. */
export function formatReady(ready: Ready): string {
  const { softState, hardState, readStates, entries, snapshot, committedEntries, messages, mustSync } = ready
  let text = ''
  if (softState !== undefined) text += `Lead:${softState.leader} State:${roleName(softState.role)}\n`
  if (hardState !== undefined && !isEmpty(hardState)) text += `HardState ${formatHardState(hardState)}\n`
  if (readStates.length > 0) {
    const states = readStates.map(({ index, context }) => `{${index} [${[...context].join(' ')}]}`)
    text += `ReadStates [${states.join(' ')}]\n`
  }
  if (entries.length > 0) text += `Entries:\n${formatEntries(entries)}`
  if (snapshot !== undefined) text += `Snapshot ${formatSnapshot(snapshot)}\n`
  if (committedEntries.length > 0) text += `CommittedEntries:\n${formatEntries(committedEntries)}`
  if (messages.length > 0) text += `Messages:\n${messages.map((message) => `${formatMessage(message)}\n`).join('')}`
  return text === '' ? '<empty Ready>\n' : `Ready MustSync=${mustSync}:\n${text}`
}

/** Formats a message. Continuation lines are indented, and there is no trailing newline. */
export function formatMessage(message: Message): string {
  const { from, to, type, term, logTerm, index, reject, rejectHint, commit, vote, entries, snapshot, responses } =
    message
  let text = `${formatNodeId(from)}->${formatNodeId(to)} ${messageName(type)} Term:${term} Log:${logTerm}/${index}`
  if (reject) text += ` Rejected (Hint: ${rejectHint})`
  if (commit !== 0) text += ` Commit:${commit}`
  if (vote !== 0) text += ` Vote:${vote}`
  if (entries.length === 1) text += ` Entries:[${formatEntry(entries[0]!)}]`
  else if (entries.length > 1) text += ` Entries:[\n${entries.map((entry) => `  ${formatEntry(entry)}\n`).join('')}]`
  if (snapshot !== undefined) text += `\n  Snapshot: ${formatSnapshot(snapshot)}`
  if (responses.length > 0) {
    text += ` Responses:[\n${responses.map((response) => `${indent(`${formatMessage(response)}\n`)}`).join('')}]`
  }
  return text
}

export function formatEntries(entries: readonly Entry[]): string {
  return entries.map((entry) => `${formatEntry(entry)}\n`).join('')
}

export function indent(text: string): string {
  return text.replace(/^(?=[^\n])/gm, '  ')
}

function formatEntry({ type, term, index, data }: Entry): string {
  const head = `${term}/${index} ${entryName(type)}`
  if (type === 'normal') return `${head} ${quoteBytes(data)}`
  const changes = formatChanges(scenarioConfChanges.decode(type, data).changes)
  return changes === '' ? head : `${head} ${changes}`
}

function formatSnapshot({ index, term, confState }: Snapshot): string {
  return `Index:${index} Term:${term} ConfState:${formatConfState(confState)}`
}

function formatHardState({ term, vote, commit }: HardState): string {
  return `Term:${term}${vote === 0 ? '' : ` Vote:${vote}`} Commit:${commit}`
}

function isEmpty({ term, vote, commit }: HardState): boolean {
  return term === 0 && vote === 0 && commit === 0
}

function formatNodeId(id: NodeId): string {
  if (id === appendThread) return 'AppendThread'
  if (id === applyThread) return 'ApplyThread'
  return id === 0 ? 'None' : formatId(id)
}

/** Quotes bytes like Go's `%q`. */
function quoteBytes(data: Uint8Array): string {
  let text = ''
  for (const byte of data) {
    if (byte === 0x22 || byte === 0x5c) text += `\\${String.fromCharCode(byte)}`
    else if (byte === 0x0a) text += '\\n'
    else if (byte === 0x09) text += '\\t'
    else if (byte >= 0x20 && byte < 0x7f) text += String.fromCharCode(byte)
    else text += `\\x${byte.toString(16).padStart(2, '0')}`
  }
  return `"${text}"`
}
