import { describeKeys, onlineKeys } from '@stratakv/server'
import { describe, expect, it } from 'vitest'

/** `npx vitest run test/configuration-page.test.ts -u` regenerates the page. */
function page(): string {
  const tables = new Map<string, string[]>()
  for (const { key, default: value, doc } of describeKeys()) {
    const table = key.slice(0, Math.max(0, key.lastIndexOf('.')))
    const rows = tables.get(table) ?? []
    rows.push(`| \`${key}\` | \`${value}\` | ${doc.replaceAll('|', '\\|')} |`)
    tables.set(table, rows)
  }
  const sections = [...tables].map(
    ([table, rows]) =>
      `## ${table || 'Top of the file'}\n\n| Key | Default | Meaning |\n|---|---|---|\n${rows.join('\n')}\n`,
  )
  return `${intro}\n${sections.join('\n')}`
}

const intro = `<!-- Generated from the configuration keys by test/configuration-page.test.ts. Do not edit. -->

# Configuration

This page lists all keys of the configuration file. The file has TiKV's TOML format. Keys that TiKV has too keep their names.

\`stratakv config\` prints a file with all keys, and \`stratakv server --config FILE\` reads one. Flags of the command, such as
\`--data-dir\`, set single keys and win over the file.

Write sizes as \`"8MiB"\` and durations as \`"10s"\`. With a wrong value the node does not start, and the error names the key, the value and
the allowed values. An unknown key in the security section stops the start. For any other unknown key the node logs a warning with the most similar known key. \`/config\` of the status port shows the
values in use.

These keys can change while the node runs: ${onlineKeys.map((key) => `\`${key}\``).join(', ')}. The change is also written to the
file, if the node was started with one:

\`\`\`sh
curl http://127.0.0.1:20180/config -d '{"pessimistic-txn.wait-for-lock-timeout": "2s"}'
\`\`\`

No key switches faults on, so a file cannot do that by mistake. See [Test with faults](guides/testing.md).
`

describe('docs/configuration.md', () => {
  it('matches the key definitions', async () => {
    await expect(page()).toMatchFileSnapshot('../docs/configuration.md')
  })
})
