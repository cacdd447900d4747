// Names SQLite's binary for the file tracers of Next.js and Nitro, which cannot follow `createRequire`. It never runs.
exports.resolve = () => {
  try {
    require.resolve('@sqlite.org/sqlite-wasm/sqlite3.wasm')
  } catch {}
}
