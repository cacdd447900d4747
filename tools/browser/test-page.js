// Runs in the browser: a small test runner, and the compliance suites for the parts that @stratakv/memory and @stratakv/wasm have.
import { systemRandom } from '@stratakv/core'
import {
  checksumCompliance,
  compressorCompliance,
  fileSystemCompliance,
  kvEngineCompliance,
} from '@stratakv/core/compliance'
import { createMemoryDisk, createMemoryEngine } from '@stratakv/memory'
import {
  createCompressor,
  createKernels,
  createReferenceChecksum,
  createReferenceCompressor,
  decodeBytes,
  encodeBytes,
  loadKernels,
} from '@stratakv/wasm'

const tests = []
const path = []

function describe(name, body) {
  path.push(name)
  body()
  path.pop()
}

function it(name, body) {
  tests.push({ name: [...path, name].join(' > '), body })
}

function expect(actual) {
  const check = (holds, what) => {
    if (!holds) throw new Error(`expected ${show(actual)} ${what}`)
  }
  return {
    toBe: (expected) => check(Object.is(actual, expected), `to be ${show(expected)}`),
    toEqual: (expected) => check(isEqual(actual, expected), `to equal ${show(expected)}`),
    toMatchObject: (expected) =>
      check(
        Object.keys(expected).every((key) => isEqual(actual?.[key], expected[key])),
        `to match ${show(expected)}`,
      ),
    toBeInstanceOf: (expected) => check(actual instanceof expected, `to be a ${expected.name}`),
    toBeUndefined: () => check(actual === undefined, 'to be undefined'),
    toBeGreaterThan: (expected) => check(actual > expected, `to be greater than ${show(expected)}`),
  }
}

/** Compares by structure, like `toEqual` of Vitest and Jest: a property with the value undefined counts as absent. */
function isEqual(left, right) {
  if (Object.is(left, right)) return true
  if (typeof left !== 'object' || typeof right !== 'object' || left === null || right === null) return false
  if (Array.isArray(left) !== Array.isArray(right)) return false
  if (left instanceof Set) return right instanceof Set && isEqual([...left], [...right])
  if (ArrayBuffer.isView(left)) {
    return left.length === right.length && left.every((each, index) => each === right[index])
  }
  const keys = new Set([...Object.keys(left), ...Object.keys(right)])
  return [...keys].every((key) => isEqual(left[key], right[key]))
}

function show(value) {
  const text = (_, each) => (typeof each === 'bigint' ? `${each}n` : ArrayBuffer.isView(each) ? [...each] : each)
  return String(JSON.stringify(value, text)).slice(0, 500)
}

const t = { describe, it, expect }

describe('memory engine', () => {
  kvEngineCompliance(t, {
    async create() {
      const engine = createMemoryEngine()
      return { engine, dispose: () => engine.close() }
    },
  })
})

describe('memory disk', () => {
  fileSystemCompliance(t, {
    async create() {
      const fs = createMemoryDisk({ random: systemRandom() })
      await fs.createDirectory('/data')
      return { fs, root: '/data', dispose: async () => {} }
    },
    exclusiveDisk: true,
  })
})

describe('wasm kernels', () => checksumCompliance(t, { create: () => createKernels() }))
describe('wasm kernels, compiled off the main thread', () => checksumCompliance(t, { create: () => loadKernels() }))
describe('their reference implementations', () => checksumCompliance(t, { create: createReferenceChecksum }))
describe('LZ4 kernels', () => compressorCompliance(t, { create: () => createCompressor() }))
describe('LZ4 reference implementation', () => compressorCompliance(t, { create: createReferenceCompressor }))

describe('keys', () => {
  /**
   * Keys and their encoded form (TiKV's memcomparable form): groups of eight bytes, each followed by a byte that gives
   * the padding length.
   */
  const vectors = [
    [[], [0, 0, 0, 0, 0, 0, 0, 0, 0xf7]],
    [
      [1, 2, 3],
      [1, 2, 3, 0, 0, 0, 0, 0, 0xfa],
    ],
    [
      [1, 2, 3, 4, 5, 6, 7, 8],
      [1, 2, 3, 4, 5, 6, 7, 8, 0xff, 0, 0, 0, 0, 0, 0, 0, 0, 0xf7],
    ],
  ]
  for (const [plain, encoded] of vectors) {
    it(`of ${plain.length} bytes round-trip through their known encoding`, () => {
      expect(encodeBytes(Uint8Array.from(plain))).toEqual(Uint8Array.from(encoded))
      expect(decodeBytes(Uint8Array.from(encoded)).key).toEqual(Uint8Array.from(plain))
    })
  }
})

/** Runs all tests. test.mjs calls this. */
globalThis.runTests = async () => {
  const outcomes = []
  for (const { name, body } of tests) {
    try {
      await body()
      outcomes.push({ name })
    } catch (error) {
      outcomes.push({ name, error: String(error?.stack ?? error) })
    }
  }
  return outcomes
}
