// Compiles the kernels of wasm/assembly into wasm/src/gen.
import { readFile, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import asc from 'assemblyscript/asc'

const packageDirectory = fileURLToPath(new URL('../wasm', import.meta.url))

/**
 * The modules to compile. LZ4 is a module of its own for two reasons: browsers compile only small modules on their main thread, and LZ4 can
 * then use a memory without the tables of the other kernels.
 */
export const modules = [
  {
    name: 'kernels',
    entry: 'assembly/index.ts',
    bytes: 'kernelBytes',
    what: 'checksums and keys',
    flags: ['--enable', 'simd'],
  },
  {
    name: 'scalar-kernels',
    entry: 'assembly/index.ts',
    bytes: 'scalarKernelBytes',
    what: 'checksums and keys, without SIMD',
    flags: ['--disable', 'simd'],
  },
  {
    name: 'crc32-fold',
    entry: 'assembly/crc32-fold.ts',
    bytes: 'crc32FoldBytes',
    what: 'CRC-32 of long inputs',
    flags: ['--importMemory', '--enable', 'simd'],
  },
  { name: 'lz4', entry: 'assembly/lz4.ts', bytes: 'lz4Bytes', what: 'LZ4', flags: ['--importMemory'] },
  { name: 'key-batches', entry: 'assembly/key-batches.ts', bytes: 'keyBatchBytes', what: 'batches of keys', flags: [] },
]

/** Compiles a module and returns the text of its generated source file. */
export async function generate({ entry, bytes, what, flags }) {
  let binary
  const { error, stderr } = await asc.main(
    [
      ...[entry, '--outFile', 'kernels.wasm', '--baseDir', packageDirectory, ...flags],
      // The kernels need no allocator and no garbage collector. assembly/layout.ts divides the memory; the arena begins after it and can
      // grow.
      ...['-O3', '--converge', '--noAssert', '--runtime', 'stub', '--memoryBase', '98304', '--initialMemory', '2'],
    ],
    { writeFile: (_name, contents) => (binary = contents) },
  )
  if (error || !binary) throw new Error(`asc failed\n${stderr.toString()}`, { cause: error })
  const rows = []
  for (let at = 0; at < binary.length; at += 32) rows.push(`  ${binary.subarray(at, at + 32).join(',')},`)
  return `// Generated from assembly/ by tools/wasm-kernels.mjs. Do not edit: run \`npm run generate\`.

/** The compiled kernels for ${what}, ${binary.length} bytes. A new array each call. */
export const ${bytes} = (): Uint8Array<ArrayBuffer> => new Uint8Array([
${rows.join('\n')}
])
`
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const module of modules) {
    const file = fileURLToPath(new URL(`../wasm/src/gen/${module.name}.ts`, import.meta.url))
    const text = await generate(module)
    const present = await readFile(file, 'utf8').catch(() => '')
    if (text !== present) await writeFile(file, text)
  }
}
