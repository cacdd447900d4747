import { deepStrictEqual } from 'node:assert/strict'
import { concatBytes, type Region, type SeededRandom, type StoreMeta } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import type { FuzzTarget } from '@stratakv/testkit/internal'
import { crc32 } from '@stratakv/wasm/internal'
import { decodeEntry, type EtcdKeyValue } from '../src/etcd-entry.ts'
import { decodeServiceSafePoint, type ServiceSafePointRecord } from '../src/gc-safe-points.ts'
import { MetadataError } from '../src/metadata-error.ts'
import {
  encodeHeader,
  encodeRecord,
  headerBytes,
  type RecoveredMetadata,
  recordHeaderBytes,
  recoverMetadata,
} from '../src/metadata-format.ts'
import type { MetadataStore } from '../src/metadata-store.ts'
import {
  decodeRegion,
  decodeStore,
  encodeRegion,
  encodeStore,
  metadataKeys,
  PersistedValues,
} from '../src/persisted-values.ts'
import { HttpError, percentDecode } from '../src/service/http-routes.ts'
import { region, storeMeta } from './sample-driver.ts'

const path = 'pd/metadata.log'
const text = (value: string) => new TextEncoder().encode(value)

function records(random: SeededRandom): Uint8Array[] {
  const value = () => Uint8Array.from({ length: random.uint32() % 40 }, () => random.uint32() & 0xff)
  return [
    encodeRecord(1n, [{ key: metadataKeys.clusterId, value: value() }]),
    encodeRecord(2n, [
      { key: metadataKeys.store(1), value: value() },
      { key: metadataKeys.region(2), value: undefined },
    ]),
    encodeRecord(3n, []),
  ]
}

export const metadataFileTarget: FuzzTarget<RecoveredMetadata> = {
  name: 'pd-server/metadata-file',
  expectedErrors: [MetadataError, MetadataError],
  seeds: (random) => [
    encodeHeader(0),
    concatBytes(encodeHeader(0), ...records(random)),
    concatBytes(encodeHeader(records(random)[0]!.length), ...records(random)),
  ],
  decode: (input) => recoverMetadata(path, input),
  check({ validBytes, snapshotBytes }, input) {
    assert(
      validBytes >= headerBytes + snapshotBytes && validBytes <= input.length,
      'the valid part has the wrong length',
    )
  },
}

/** Random changes hardly ever pass a checksum. So each input here is only the content of a record, and gets a correct checksum. */
export const metadataRecordTarget: FuzzTarget<RecoveredMetadata> = {
  name: 'pd-server/metadata-record',
  expectedErrors: [MetadataError],
  seeds: (random) => records(random).map((record) => record.slice(recordHeaderBytes)),
  decode(payload) {
    const record = new Uint8Array(recordHeaderBytes + payload.length)
    const view = new DataView(record.buffer)
    record.set(payload, recordHeaderBytes)
    view.setUint32(4, payload.length, true)
    view.setBigUint64(8, 1n, true)
    view.setUint32(0, crc32(record.subarray(4)), true)
    return recoverMetadata(path, concatBytes(encodeHeader(0), record))
  },
}

/** Reads the input as if it were the value of every key: one entry under each prefix. */
function valuesOf(bytes: Uint8Array): PersistedValues {
  const store: Pick<MetadataStore, 'path' | 'get' | 'entries'> = {
    path,
    get: () => bytes,
    entries: (prefix) => [[`${prefix}1`, bytes]],
  }
  return new PersistedValues(store as MetadataStore)
}

export const storeRecordTarget: FuzzTarget<StoreMeta> = {
  name: 'pd-server/store-record',
  expectedErrors: [MetadataError],
  seeds: () => [
    encodeStore(storeMeta(1)),
    encodeStore(storeMeta(9, { state: 'offline', labels: [{ key: 'zone', value: 'a' }] })),
  ],
  decode: (input) => valuesOf(input).decodeAll(metadataKeys.storePrefix, decodeStore)[0]!,
  check(meta) {
    assert(['up', 'offline', 'tombstone'].includes(meta.state), `a store is ${meta.state}`)
    const texts = [meta.address, meta.peerAddress, meta.statusAddress, meta.version, meta.gitHash, meta.deployPath]
    assert(
      texts.every((each) => typeof each === 'string'),
      'an address or version of a store is not a string',
    )
    assert(
      Number.isSafeInteger(meta.id) && Number.isSafeInteger(meta.startTimestamp),
      'a numeric field of a store is not an integer',
    )
    for (const { key, value } of meta.labels)
      assert(typeof key === 'string' && typeof value === 'string', 'a label is not a string')
  },
}

export const regionRecordTarget: FuzzTarget<Region> = {
  name: 'pd-server/region-record',
  expectedErrors: [MetadataError],
  seeds: () => [encodeRegion(region(2, ['', ''])), encodeRegion(region(7, ['a', 'b'], { stores: [1, 2, 3] }))],
  decode: (input) => valuesOf(input).decodeAll(metadataKeys.regionPrefix, decodeRegion)[0]!,
  check(decoded) {
    const { id, epoch, peers } = decoded
    const numbers = [id, epoch.confVer, epoch.version, ...peers.flatMap((peer) => [peer.id, peer.storeId])]
    assert(
      numbers.every((each) => Number.isSafeInteger(each) && each >= 0),
      'a numeric field of a region is not a non-negative integer',
    )
    for (const { role } of peers) {
      assert(['voter', 'learner', 'incoming-voter', 'demoting-voter'].includes(role), `a peer is a ${role}`)
    }
    deepStrictEqual(valuesOf(encodeRegion(decoded)).decodeAll(metadataKeys.regionPrefix, decodeRegion)[0], decoded)
  },
}

export const decimalTarget: FuzzTarget<unknown> = {
  name: 'pd-server/decimals',
  expectedErrors: [MetadataError],
  maxInputBytes: 200,
  seeds: () => ['0', '17', '18446744073709551615', '00000000000000000001'].map(text),
  decode: (input) => ({ decimal: valuesOf(input).decimal('alloc_id') }),
}

export const percentTarget: FuzzTarget<Uint8Array> = {
  name: 'pd-server/http-key',
  expectedErrors: [HttpError],
  maxInputBytes: 300,
  seeds: () => ['a%20b', '%00%ff', 'plain+text', '%'].map(text),
  decode: (input) => percentDecode(new TextDecoder('latin1').decode(input)),
}

export const etcdEntryTarget: FuzzTarget<EtcdKeyValue> = {
  name: 'pd-server/etcd-entry',
  expectedErrors: [MetadataError],
  seeds: () =>
    ['{"value":"00FF","create":2,"mod":3,"version":1}', '{"value":"","create":0,"mod":0,"version":0}'].map(text),
  decode: (input) => valuesOf(input).decodeAll(metadataKeys.etcdPrefix, (json, _) => decodeEntry(json, '61'))[0]!,
  check({ value, createRevision, modRevision, version }) {
    assert(value instanceof Uint8Array, 'a value is not a byte array')
    assert([createRevision, modRevision, version].every(Number.isSafeInteger), 'a revision is not an integer')
  },
}

export const serviceSafePointTarget: FuzzTarget<ServiceSafePointRecord> = {
  name: 'pd-server/service-safe-point',
  expectedErrors: [MetadataError],
  seeds: () => ['{"safePoint":"449000000000000000","expiresAt":"9223372036854775807"}'].map(text),
  decode: (input) => valuesOf(input).decodeAll(metadataKeys.serviceSafePointPrefix, decodeServiceSafePoint)[0]!,
  check({ safePoint, expiresAt }) {
    assert(
      typeof safePoint === 'bigint' && safePoint >= 0n && typeof expiresAt === 'bigint',
      'a safe point is not a valid bigint',
    )
  },
}
