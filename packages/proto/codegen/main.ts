import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DescriptorSet } from './descriptors.ts'
import { generateModules } from './modules.ts'

// Usage: main.js DESCRIPTORS.json OUTPUT-DIRECTORY. The first argument is the output of `buf build` for proto/.
const [descriptorPath, outputDirectory] = process.argv.slice(2) as [string, string]
mkdirSync(outputDirectory, { recursive: true })
for (const [name, text] of generateModules(JSON.parse(readFileSync(descriptorPath, 'utf8')) as DescriptorSet)) {
  writeFileSync(join(outputDirectory, name), text)
}
