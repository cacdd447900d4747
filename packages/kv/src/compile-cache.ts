/**
 * Lets Node cache the compiled code of the modules that this thread loads from now on. `NODE_COMPILE_CACHE`
 * chooses another directory, and `NODE_DISABLE_COMPILE_CACHE` turns the cache off.
 *
 * Node's default directory is shared by all users, and whoever can write to the cache can run code in this process.
 */
export function enableCompileCache(): void {
  const { process } = globalThis
  try {
    if (process.versions.deno || process.versions.bun) return
    // Cached code makes V8's coverage imprecise.
    if (process.env.NODE_DISABLE_COMPILE_CACHE || process.env.NODE_V8_COVERAGE) return
    const { enableCompileCache, getCompileCacheDir } = process.getBuiltinModule('node:module')
    if (getCompileCacheDir() !== undefined) return
    const [fs, os] = [process.getBuiltinModule('node:fs'), process.getBuiltinModule('node:os')]
    // Windows has no user ids, but a temporary directory for each user.
    const userId = process.geteuid?.()
    const directory = `${os.tmpdir()}/stratakv-compile-cache-${userId ?? ''}`
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 })
    const { uid, mode } = fs.lstatSync(directory)
    if (userId === undefined || (uid === userId && (mode & 0o077) === 0)) enableCompileCache(directory)
  } catch {
    // Without a writable directory, or the permission to use it, modules only load more slowly.
  }
}
