import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import type { NodeProcessOptions } from './node-process.ts'

const guides = new URL('../../../../docs/guides/', import.meta.url)

/**
 * The ```sh blocks of one section of a guide. The test that creates it fails unless it runs every block, so
 * that no command of a runbook goes untested.
 */
export class Runbook {
  readonly #command: string
  readonly #blocks: readonly string[]
  readonly #unused: Set<string>

  /**
   * @param command path of the CLI bundle
   * @param heading the section's heading, without `## `
   */
  constructor(command: string, heading: string, { isPartial = false, guide = 'recovery.md' } = {}) {
    const section = readFileSync(new URL(guide, guides), 'utf8')
      .split(/^## /m)
      .find((text) => text.startsWith(`${heading}\n`))
    this.#command = command
    this.#blocks = [...(section ?? '').matchAll(/^```sh\n([\s\S]*?)^```$/gm)].map(([, block]) => block!)
    expect(this.#blocks, `the commands under "${heading}"`).not.toEqual([])
    this.#unused = new Set(isPartial ? [] : this.#blocks)
    onTestFinished(({ task }) => {
      if (task.result?.state !== 'fail') expect([...this.#unused], 'blocks that were not run').toEqual([])
    })
  }

  /** The only block that contains `text`. It counts as run. */
  block(text: string): string {
    const found = this.#blocks.filter((block) => block.includes(text))
    expect(found, `the blocks that contain "${text}"`).toHaveLength(1)
    this.#unused.delete(found[0]!)
    return found[0]!
  }

  /** The options with which `NodeProcess` runs the block that contains `text`, which must start one node. */
  node(text: string, variables: Readonly<Record<string, string>>): NodeProcessOptions {
    const script = `stratakv() { exec "$NODE" "$CLI" "$@"; }; NODE=$0 CLI=$1\n${this.block(text)}`
    const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`)
    return { command: this.#command, flags: [], launcher: ['env', ...assignments, 'bash', '-euc', script] }
  }

  /**
   * Runs the block that contains `text` in bash, with `variables` in its environment. Resolves to its standard output
   * and error. Rejects if a command fails or a variable is not set.
   */
  run(text: string, variables: Readonly<Record<string, string>> = {}): Promise<string> {
    const script = `stratakv() { "${process.execPath}" "${this.#command}" "$@"; }\n${this.block(text)}`
    const child = spawn('bash', ['-euo', 'pipefail', '-c', script], {
      env: { ...process.env, ...variables },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk))
    return new Promise((resolve, reject) => {
      child.once('error', reject)
      child.once('close', (code) => (code === 0 ? resolve(output) : reject(new Error(`exit code ${code}: ${output}`))))
    })
  }
}

/** A directory that is deleted after the test. */
export async function testDirectory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'stratakv-test-'))
  onTestFinished(() => rm(path, { recursive: true, force: true }))
  return path
}

/** Loopback addresses whose ports were free a moment ago, for nodes that must know their addresses before they start. */
export async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer())
  await Promise.all(servers.map((server) => new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))))
  const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`)
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))))
  return addresses
}
