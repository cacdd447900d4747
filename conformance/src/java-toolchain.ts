import { readFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { ProgramFailedError, runProgram } from './child-program.ts'
import type { Toolchain } from './client-programs.ts'

/** Build timeout. The first build also downloads Maven's plugins. */
const maxBuildMs = 15 * 60_000

const jvmOptions = [
  '-Xmx1g',
  // The programs mostly wait, and the optimizing compiler would take CPU time from the servers.
  '-XX:TieredStopAtLevel=1',
  // The client's copy of Netty needs both. Without them, the JVM mixes warnings into the program's output.
  '--enable-native-access=ALL-UNNAMED',
  '--sun-misc-unsafe-memory-access=allow',
]

/**
 * The Java toolchain. pom.xml pins the client and the plugins. Classes are written to `.bin/java-suite`, and
 * dependencies are cached in the local Maven repository.
 */
export const javaToolchain: Toolchain = {
  language: 'java',
  installHint: 'install a JDK of Java 25 or newer and Maven 3.10 to run client-java',
  async find() {
    try {
      // Check for `javac` as well as Maven, because a JRE alone is not enough.
      const compiler = await runProgram('javac', ['-version'], 60_000)
      const maven = await runProgram('mvn', ['-B', '-version'], 60_000)
      const version = /^javac ([\w.]+)/m.exec(compiler.lines.join('\n'))?.[1]
      return version !== undefined && maven.code === 0
        ? { version: `Java ${version}` }
        : { missing: `javac or mvn failed: ${[...compiler.lines, ...maven.lines].join(' ')}` }
    } catch (error) {
      if (error instanceof ProgramFailedError) return { missing: `no ${error.command} on the PATH` }
      throw error
    }
  },
  async build(conformanceDir) {
    const outputDir = join(conformanceDir, '.bin', 'java-suite')
    const classpathFile = join(outputDir, 'classpath')
    const args = ['-q', '-B', 'compile', 'dependency:build-classpath', `-Dmdep.outputFile=${classpathFile}`]
    const { code, lines } = await runProgram('mvn', args, maxBuildMs, { cwd: join(conformanceDir, 'java-suite') })
    if (code !== 0) throw new ProgramFailedError('mvn compile', lines.slice(-20).join('\n'))
    const classpath = [join(outputDir, 'classes'), (await readFile(classpathFile, 'utf8')).trim()].join(delimiter)
    return { java: { command: 'java', args: [...jvmOptions, '-cp', classpath, 'stratakv.Main'] } }
  },
}
