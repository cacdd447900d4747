import { connect } from '@stratakv/client/grpc'
import { splitRegions } from './api-mode.ts'
import { runChecks, type Suite, withFreshNode } from './client-suites.ts'
import type { StrataNode } from './strata-node.ts'

const name = 'opendal'

/** The objects that `rust-suite/src/opendal_objects.rs` leaves behind, computed independently. */
function expectedObjects(): Map<string, Uint8Array> {
  const content = (seed: number, length: number) => new Uint8Array(length).map((_, at) => (seed + at * 31) % 251)
  const objects = new Map([
    ['large', content(3, 4 * 1024 ** 2 - 1024)],
    ['oversized', content(4, 6 * 1024 ** 2)],
  ])
  for (let index = 0; index < 2000; index++) {
    if (index % 3 !== 0) objects.set(`objects/${String(index).padStart(4, '0')}`, content(index, (index * 37) % 5000))
  }
  return objects
}

/** Kills and restarts the node, and returns the paths of objects that are missing, unexpected or different. */
async function restartAndVerify(node: StrataNode): Promise<string[]> {
  await node.kill()
  await node.restart()
  await using client = await connect({ pd: [node.pdAddress] })
  const unseen = expectedObjects()
  const wrong: string[] = []
  for await (const { key, value } of client.raw.scan({})) {
    const path = Buffer.from(key).toString()
    const expected = unseen.get(path)
    if (expected === undefined || Buffer.compare(expected, value) !== 0) wrong.push(path)
    unseen.delete(path)
  }
  // OpenDAL polls for this object, and then continues.
  await client.raw.put('restarted', 'by another client')
  return [...wrong, ...unseen.keys()]
}

/** Runs the TiKV service of Apache OpenDAL across several regions and a crash of the node. */
export const opendalSuite: Suite = {
  name,
  languages: ['rust'],
  run: ({ programs, reporter }) =>
    withFreshNode(reporter, name, async (node) => {
      const splitKeys = ['objects/0500', 'objects/1000', 'objects/1500'].map((key) => Buffer.from(key))
      await splitRegions(node.pdAddress, splitKeys)
      let verifying: Promise<string[]> | undefined
      await runChecks(reporter, name, programs.get('rust'), ['opendal', '--pd', node.pdAddress], (line) => {
        if (line === 'awaiting restart') verifying = restartAndVerify(node).catch((error) => [String(error)])
      })
      const problems = (await verifying) ?? ['the program ended before the restart']
      const check = `${name}/verified-by-another-client`
      if (problems.length === 0) reporter.pass(check)
      else reporter.fail(check, `${problems.length} problems: ${problems.slice(0, 5).join(', ')}`)
    }),
}
