import { configSchema } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { standardModules } from '../packages/stratakv/src/node-modules.ts'

const modules = standardModules()
const keys = configSchema(modules).describe()
const onlineKeys = keys.filter(({ isOnline }) => isOnline).map(({ key }) => key)
const ignoredKeys = keys.filter(({ doc }) => doc.startsWith('Accepted for compatibility')).map(({ key }) => key)

/** `npx vitest run test/configuration-page.test.ts -u` regenerates the page. */
function page(): string {
  const tables = new Map<string, string[]>()
  for (const { key, default: value, doc } of keys) {
    if (ignoredKeys.includes(key)) continue
    const table = key.slice(0, Math.max(0, key.lastIndexOf('.')))
    const rows = tables.get(table) ?? []
    const owner = modules.find(({ config = {} }) => key in config)
    const meaning = owner === undefined ? doc : `${doc} (Module \`${owner.name}\`.)`
    rows.push(`| \`${key}\` | \`${value}\` | ${meaning.replaceAll('|', '\\|')} |`)
    tables.set(table, rows)
  }
  const sections = [...tables].map(
    ([table, rows]) =>
      `## ${table || 'Top-level keys'}\n\n| Key | Default | Meaning |\n|---|---|---|\n${rows.join('\n')}\n`,
  )
  return `${intro}\n${sections.join('\n')}`
}

const intro = `<!-- Generated from the configuration keys by test/configuration-page.test.ts. Do not edit. -->

# Configuration

This page lists all configuration keys. The file uses TiKV's TOML format, and keys that also exist in TiKV have the same names.
A key that is marked with a module exists only in a node with that [module](guides/embed.md#modules). The \`stratakv\` command has all of them.

\`stratakv config\` prints a file with all keys, and \`stratakv server --config FILE\` loads one. Command-line flags, such as
\`--data-dir\`, override the file.

Write sizes as \`"8MiB"\` and durations as \`"10s"\`. An invalid value is a startup error that names the key, the value and the allowed
values. An unknown key in the security section is also a startup error. For any other unknown key, the node logs a warning that suggests
the closest known key. Keys of TiKV and PD that have no effect here get one warning together, and \`--config-check\` lists them.
\`/config\` on the status port returns the effective values.

These keys can be changed online: ${onlineKeys.map((key) => `\`${key}\``).join(', ')}. The change is also written to the
configuration file, if the node was started with one:

\`\`\`sh
curl http://127.0.0.1:20180/config -d '{"pessimistic-txn.wait-for-lock-timeout": "2s"}'
\`\`\`

These keys of PD are accepted and stored, but have no effect: ${ignoredKeys.map((key) => `\`${key}\``).join(', ')}.

No key enables fault injection, so a file cannot enable it by mistake. See [Test with fault injection](guides/testing.md).
`

describe('docs/configuration.md', () => {
  it('matches the key definitions', async () => {
    await expect(page()).toMatchFileSnapshot('../docs/configuration.md')
  })
})
