// Installs the third-party protobuf codecs and generates their code from ../../proto into ./dist, which is not
// committed.
// ts-proto runs without useJsTypeOverride (all 64-bit fields are bigint), because its 2.18 encoder throws on a
// repeated JS_NUMBER field. protoc-gen-es is pinned to 2.13, because later versions need Node 22.
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { transformSync } from 'esbuild'

const here = dirname(fileURLToPath(import.meta.url))
const protoDirectory = join(here, '../../proto')
const run = (command, args) => execFileSync(command, args, { cwd: here, stdio: 'inherit' })

run('npm', ['install', '--no-package-lock', '--no-audit', '--no-fund'])
const template = {
  version: 'v2',
  plugins: [
    {
      local: ['node_modules/.bin/protoc-gen-ts_proto'],
      out: 'dist/ts-proto',
      opt: [
        'forceLong=bigint',
        'oneof=unions-value',
        'esModuleInterop=true',
        'importSuffix=.js',
        'outputServices=none',
        'outputJsonMethods=false',
        'outputPartialMethods=false',
        'enumsAsLiterals=true',
      ],
    },
    { local: ['node_modules/.bin/protoc-gen-es'], out: 'dist/protobuf-es', opt: ['target=js', 'import_extension=js'] },
  ],
}
mkdirSync(join(here, 'dist/protobufjs'), { recursive: true })
writeFileSync(join(here, 'dist/buf.gen.json'), JSON.stringify(template))
run('node', ['../../../../tools/run.mjs', 'buf', 'generate', protoDirectory, '--template', 'dist/buf.gen.json'])
// Strip the types from ts-proto's output without type-checking it, since it is third-party code.
const tsProto = join(here, 'dist/ts-proto')
for (const name of readdirSync(tsProto).filter((each) => each.endsWith('.ts'))) {
  const { code } = transformSync(readFileSync(join(tsProto, name), 'utf8'), { loader: 'ts' })
  writeFileSync(join(tsProto, name.replace(/ts$/, 'js')), code)
}
run('node_modules/.bin/pbjs', [
  ...[
    '-t',
    'static-module',
    '-w',
    'es6',
    '--no-create',
    '--no-verify',
    '--no-convert',
    '--no-delimited',
    '--no-service',
  ],
  ...[
    '-p',
    protoDirectory,
    '-o',
    'dist/protobufjs/proto.js',
    join(protoDirectory, 'tikvpb.proto'),
    join(protoDirectory, 'pdpb.proto'),
  ],
])
