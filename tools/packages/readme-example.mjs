// The install line and the first example of a package's README: what a new user copies into an empty project.
import { readFileSync } from 'node:fs'

/**
 * @typedef {object} ReadmeExample
 * @property {string[]} install the arguments of `npm install`: package names, possibly with a version
 * @property {string} code the first example
 * @property {'js' | 'sh'} language `js`: save the code as an `.mjs` file and run it with Node. `sh`: run it with `sh -e`
 */

/**
 * Reads a README. Its first code block must be a `sh` block with a single `npm install` line. The next block is the first example.
 *
 * @param {string} path
 * @returns {ReadmeExample}
 * @throws if the README does not start like that
 */
export function readmeExample(path) {
  const [first, second] = readFileSync(path, 'utf8').matchAll(/^```(.*)\n([\s\S]*?)^```$/gm)
  const install = first?.[1] === 'sh' ? /^npm install((?: [^\s#-]\S*)+)(?: +#.*)?\n$/.exec(first[2]) : null
  if (install === null)
    throw new Error(`${path}: the first code block must be a sh block with one line, "npm install PACKAGE..."`)
  const language = { js: 'js', ts: 'js', sh: 'sh' }[second?.[1]]
  if (language === undefined) throw new Error(`${path}: a js, ts or sh example must follow the install line`)
  return { install: install[1].trim().split(' '), code: second[2], language }
}

/** The package that an argument of `npm install` or an import names: `@scope/name` for `@scope/name@1.0.0` and `@scope/name/path`. */
export const packageName = (specifier) => /^(@[^/]+\/)?[^/@]+/.exec(specifier)[0]

/** The packages that a module imports, other than those of Node. */
export function importedPackages(code) {
  const specifiers = [...code.matchAll(/(?:^import |^(?:import|\}).* from |\bimport\()['"]([^'"]+)['"]/gm)].map(
    ([, each]) => each,
  )
  return specifiers.filter((each) => !/^(node:|\.)/.test(each)).map(packageName)
}

/**
 * Checks that the install line names the package `name`, and every package that the example imports. Otherwise the example would work
 * only with a package manager that hoists the dependencies of dependencies.
 *
 * @param {string} name
 * @param {ReadmeExample} example
 * @returns {string[]} a message for each problem
 */
export function installLineProblems(name, { install, code, language }) {
  const imported = language === 'js' ? importedPackages(code) : []
  const installed = install.map(packageName)
  const problems = [...new Set([name, ...imported])]
    .filter((each) => !installed.includes(each))
    .map((each) => `the install line lacks ${each}`)
  if (language === 'js' && !imported.includes(name)) problems.push(`the first example does not import ${name}`)
  return problems
}

/** An example imports `./NAME.ts`, which its reader has copied from `examples/NAME`. Our checks use the original. */
export const withExamplePackages = (code) =>
  code.replaceAll(/ from '\.\/([\w-]+)\.ts'/g, " from '@stratakv-examples/$1'")
