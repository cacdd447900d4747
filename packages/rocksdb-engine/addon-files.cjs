// Names RocksDB's binaries for the file tracers of Next.js and Nitro, which cannot follow a computed name. It never runs.
exports.resolve = () => {
  try {
    require.resolve('@harperfast/rocksdb-js-darwin-arm64')
    require.resolve('@harperfast/rocksdb-js-darwin-x64')
    require.resolve('@harperfast/rocksdb-js-linux-arm64-glibc')
    require.resolve('@harperfast/rocksdb-js-linux-x64-glibc')
    require.resolve('@harperfast/rocksdb-js-win32-arm64')
    require.resolve('@harperfast/rocksdb-js-win32-x64')
  } catch {}
}
