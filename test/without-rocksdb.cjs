// node --require THIS: makes RocksDB's binary fail to load, as on a platform that it does not support.
const { dlopen } = process
process.dlopen = (module, path, ...flags) => {
  if (!path.endsWith('rocksdb-js.node')) return dlopen(module, path, ...flags)
  throw Object.assign(new Error('the binary is disabled for a test'), { code: 'ERR_DLOPEN_FAILED' })
}
