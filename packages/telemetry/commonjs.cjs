// Loads the CommonJS dependencies on first use, in a way that bundlers can follow.

/**
 * In a bundle in ESM format, esbuild forwards `require('node:os')` to a global `require`, which Node does not define.
 * One is provided while a package loads. Loading is synchronous, so no other code can observe it.
 */
function withBuiltinModules(load) {
  if ('require' in globalThis) return load()
  globalThis.require = process.getBuiltinModule
  try {
    return load()
  } finally {
    delete globalThis.require
  }
}

exports.loadPino = () => withBuiltinModules(() => require('pino'))
exports.loadPromClient = () => withBuiltinModules(() => require('prom-client'))
