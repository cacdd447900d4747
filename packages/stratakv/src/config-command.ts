import { type ConfigSchema, configSchema } from '@stratakv/server'
import { Command } from 'commander'
import { loadPlugins, pluginOption } from './node-modules.ts'
import { withErrorReporting } from './run-node.ts'

/** `stratakv config` prints a configuration file with every key and its default. */
export function configCommand(): Command {
  return new Command('config')
    .description('Print a configuration file with the default and description of every key.')
    .addOption(pluginOption())
    .action(({ plugin }: { readonly plugin?: string[] }) =>
      withErrorReporting(async () => {
        process.stdout.write(renderDefaultConfig(configSchema((await loadPlugins(plugin)).modules)))
      }),
    )
}

/**
 * Returns a TOML file that documents every key. All keys are commented out, so the file has no effect until it is
 * edited.
 */
function renderDefaultConfig(schema: ConfigSchema): string {
  const tables = new Map<string, string[]>()
  for (const { key, default: value, doc } of schema.describe()) {
    const dotIndex = key.lastIndexOf('.')
    const table = key.slice(0, Math.max(0, dotIndex))
    const lines = tables.get(table) ?? []
    lines.push(`# ${doc}`, `# ${key.slice(dotIndex + 1)} = ${value}`, '')
    tables.set(table, lines)
  }
  // Keys without a table come first, because in TOML every key after a table header belongs to that table.
  return [...tables]
    .sort(([left], [right]) => Number(left !== '') - Number(right !== ''))
    .map(([table, lines]) => `${table === '' ? '' : `[${table}]\n`}${lines.join('\n')}`)
    .join('\n')
}
