// Loads the CommonJS dependency in a way that bundlers can follow.

/**
 * In a bundle in ESM format, esbuild forwards the package's `require('assert')` to a global `require`, which Node does not
 * define. One is provided while the package loads. Loading is synchronous, so no other code can observe it.
 */
exports.loadTuple = () => {
  const isProvided = !('require' in globalThis)
  if (isProvided) globalThis.require = globalThis.process?.getBuiltinModule
  try {
    return require('fdb-tuple')
  } finally {
    if (isProvided) delete globalThis.require
  }
}

/** Loads a package with Node's own loader, even from inside Jest's sandbox. See build-for-jest.mjs. */
exports.requireOutsideSandbox = (name) => {
  const realProcess = process.getBuiltinModule('node:vm').runInThisContext('process')
  return realProcess.getBuiltinModule('node:module').createRequire(__filename)(name)
}
