// Generated from proto/cdcpb.proto by `npm run generate -w packages/proto`. Do not edit.
import { decodeWith, encodeWith } from '../message-codec.ts'
import type { MessageDefinition } from '../message-definition.ts'
import { emptyBytes, type WireReader } from '../wire-reader.ts'
import type { WireWriter } from '../wire-writer.ts'
import * as errorpb from './errorpb.ts'
import * as kvrpcpb from './kvrpcpb.ts'
import * as metapb from './metapb.ts'
import * as raft_cmdpb from './raft_cmdpb.ts'

export const ChangeDataRequest_KvAPI = {
  TiDB: 0,
  RawKV: 1,
  TxnKV: 2,
} as const
/** A number that is not listed is preserved. */
export type ChangeDataRequest_KvAPI = (typeof ChangeDataRequest_KvAPI)[keyof typeof ChangeDataRequest_KvAPI]

export const Event_Row_OpType = {
  UNKNOWN: 0,
  PUT: 1,
  DELETE: 2,
} as const
/** A number that is not listed is preserved. */
export type Event_Row_OpType = (typeof Event_Row_OpType)[keyof typeof Event_Row_OpType]

export const Event_LogType = {
  UNKNOWN: 0,
  PREWRITE: 1,
  COMMIT: 2,
  ROLLBACK: 3,
  COMMITTED: 4,
  INITIALIZED: 5,
} as const
/** A number that is not listed is preserved. */
export type Event_LogType = (typeof Event_LogType)[keyof typeof Event_LogType]

export const ScanPriority = {
  SCAN_PRIORITY_UNKNOWN: 0,
  SCAN_PRIORITY_LOW: 1,
  SCAN_PRIORITY_HIGH: 2,
} as const
/** A number that is not listed is preserved. */
export type ScanPriority = (typeof ScanPriority)[keyof typeof ScanPriority]

export interface ChangeDataRequest {
  header: Header | undefined
  regionId: number
  regionEpoch: metapb.RegionEpoch | undefined
  checkpointTs: bigint
  startKey: Uint8Array
  endKey: Uint8Array
  requestId: number
  extraOp: kvrpcpb.ExtraOp
  request: ChangeDataRequest_Request | undefined
  kvApi: ChangeDataRequest_KvAPI
  filterLoop: boolean
  scanPriority: ScanPriority
}

export type ChangeDataRequest_Request =
  | { case: 'register'; value: ChangeDataRequest_Register }
  | { case: 'notifyTxnStatus'; value: ChangeDataRequest_NotifyTxnStatus }
  | { case: 'deregister'; value: ChangeDataRequest_Deregister }

export const ChangeDataRequest: MessageDefinition<ChangeDataRequest> = {
  typeName: 'cdcpb.ChangeDataRequest',
  create: (init) => ({
    header: init?.header,
    regionId: init?.regionId ?? 0,
    regionEpoch: init?.regionEpoch,
    checkpointTs: init?.checkpointTs ?? 0n,
    startKey: init?.startKey ?? emptyBytes,
    endKey: init?.endKey ?? emptyBytes,
    requestId: init?.requestId ?? 0,
    extraOp: init?.extraOp ?? 0,
    request: init?.request,
    kvApi: init?.kvApi ?? 0,
    filterLoop: init?.filterLoop ?? false,
    scanPriority: init?.scanPriority ?? 0,
  }),
  encode: (message) => encodeWith(writeChangeDataRequest, message),
  decode: (bytes, budget) => decodeWith('cdcpb.ChangeDataRequest', readChangeDataRequest, bytes, budget),
  readFrom: readChangeDataRequest,
  writeTo: writeChangeDataRequest,
}

const ChangeDataRequestFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14]

function readChangeDataRequest(reader: WireReader, end: number, into?: ChangeDataRequest): ChangeDataRequest {
  const message: ChangeDataRequest = into ?? { header: undefined, regionId: 0, regionEpoch: undefined, checkpointTs: 0n, startKey: emptyBytes, endKey: emptyBytes, requestId: 0, extraOp: 0, request: undefined, kvApi: 0, filterLoop: false, scanPriority: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.header = readHeader(reader, reader.end(), message.header)
        break
      case 16:
        message.regionId = reader.uint64Number()
        break
      case 26:
        message.regionEpoch = metapb.RegionEpoch.readFrom(reader, reader.end(), message.regionEpoch)
        break
      case 32:
        message.checkpointTs = reader.uint64()
        break
      case 42:
        message.startKey = reader.bytes()
        break
      case 50:
        message.endKey = reader.bytes()
        break
      case 56:
        message.requestId = reader.uint64Number()
        break
      case 64:
        message.extraOp = reader.int32() as kvrpcpb.ExtraOp
        break
      case 74:
        message.request = { case: 'register', value: readChangeDataRequest_Register(reader, reader.end(), message.request?.case === 'register' ? message.request.value : undefined) }
        break
      case 82:
        message.request = { case: 'notifyTxnStatus', value: readChangeDataRequest_NotifyTxnStatus(reader, reader.end(), message.request?.case === 'notifyTxnStatus' ? message.request.value : undefined) }
        break
      case 88:
        message.kvApi = reader.int32() as ChangeDataRequest_KvAPI
        break
      case 96:
        message.filterLoop = reader.bool()
        break
      case 106:
        message.request = { case: 'deregister', value: readChangeDataRequest_Deregister(reader, reader.end(), message.request?.case === 'deregister' ? message.request.value : undefined) }
        break
      case 112:
        message.scanPriority = reader.int32() as ScanPriority
        break
      default:
        reader.skip(tag, ChangeDataRequestFields)
    }
  }
  reader.close(end)
  return message
}

function writeChangeDataRequest(writer: WireWriter, message: ChangeDataRequest): void {
  if (message.scanPriority !== 0) {
    writer.int32(message.scanPriority)
    writer.tag1(112)
  }
  if (message.request?.case === 'deregister') {
    const value = message.request.value
    const mark13 = writer.size
    writeChangeDataRequest_Deregister(writer, value)
    writer.length(mark13)
    writer.tag1(106)
  }
  if (message.filterLoop) {
    writer.bool(message.filterLoop)
    writer.tag1(96)
  }
  if (message.kvApi !== 0) {
    writer.int32(message.kvApi)
    writer.tag1(88)
  }
  if (message.request?.case === 'notifyTxnStatus') {
    const value = message.request.value
    const mark10 = writer.size
    writeChangeDataRequest_NotifyTxnStatus(writer, value)
    writer.length(mark10)
    writer.tag1(82)
  }
  if (message.request?.case === 'register') {
    const value = message.request.value
    const mark9 = writer.size
    writeChangeDataRequest_Register(writer, value)
    writer.length(mark9)
    writer.tag1(74)
  }
  if (message.extraOp !== 0) {
    writer.int32(message.extraOp)
    writer.tag1(64)
  }
  if (message.requestId !== 0) {
    writer.uint64Number(message.requestId)
    writer.tag1(56)
  }
  if (message.endKey.length !== 0) {
    writer.bytes(message.endKey)
    writer.tag1(50)
  }
  if (message.startKey.length !== 0) {
    writer.bytes(message.startKey)
    writer.tag1(42)
  }
  if (message.checkpointTs !== 0n) {
    writer.uint64(message.checkpointTs)
    writer.tag1(32)
  }
  if (message.regionEpoch !== undefined) {
    const mark3 = writer.size
    metapb.RegionEpoch.writeTo(writer, message.regionEpoch)
    writer.length(mark3)
    writer.tag1(26)
  }
  if (message.regionId !== 0) {
    writer.uint64Number(message.regionId)
    writer.tag1(16)
  }
  if (message.header !== undefined) {
    const mark1 = writer.size
    writeHeader(writer, message.header)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export type ChangeDataRequest_Register = Record<string, never>

export const ChangeDataRequest_Register: MessageDefinition<ChangeDataRequest_Register> = {
  typeName: 'cdcpb.ChangeDataRequest.Register',
  create: () => ({}),
  encode: (message) => encodeWith(writeChangeDataRequest_Register, message),
  decode: (bytes, budget) => decodeWith('cdcpb.ChangeDataRequest.Register', readChangeDataRequest_Register, bytes, budget),
  readFrom: readChangeDataRequest_Register,
  writeTo: writeChangeDataRequest_Register,
}

function readChangeDataRequest_Register(reader: WireReader, end: number, into?: ChangeDataRequest_Register): ChangeDataRequest_Register {
  const message: ChangeDataRequest_Register = into ?? {}
  while (reader.pos < end) reader.skip(reader.tag(), [])
  reader.close(end)
  return message
}

function writeChangeDataRequest_Register(_writer: WireWriter, _message: ChangeDataRequest_Register): void {
}

export type ChangeDataRequest_Deregister = Record<string, never>

export const ChangeDataRequest_Deregister: MessageDefinition<ChangeDataRequest_Deregister> = {
  typeName: 'cdcpb.ChangeDataRequest.Deregister',
  create: () => ({}),
  encode: (message) => encodeWith(writeChangeDataRequest_Deregister, message),
  decode: (bytes, budget) => decodeWith('cdcpb.ChangeDataRequest.Deregister', readChangeDataRequest_Deregister, bytes, budget),
  readFrom: readChangeDataRequest_Deregister,
  writeTo: writeChangeDataRequest_Deregister,
}

function readChangeDataRequest_Deregister(reader: WireReader, end: number, into?: ChangeDataRequest_Deregister): ChangeDataRequest_Deregister {
  const message: ChangeDataRequest_Deregister = into ?? {}
  while (reader.pos < end) reader.skip(reader.tag(), [])
  reader.close(end)
  return message
}

function writeChangeDataRequest_Deregister(_writer: WireWriter, _message: ChangeDataRequest_Deregister): void {
}

export interface ChangeDataRequest_NotifyTxnStatus {
  txnStatus: TxnStatus[]
}

export const ChangeDataRequest_NotifyTxnStatus: MessageDefinition<ChangeDataRequest_NotifyTxnStatus> = {
  typeName: 'cdcpb.ChangeDataRequest.NotifyTxnStatus',
  create: (init) => ({
    txnStatus: init?.txnStatus ?? [],
  }),
  encode: (message) => encodeWith(writeChangeDataRequest_NotifyTxnStatus, message),
  decode: (bytes, budget) => decodeWith('cdcpb.ChangeDataRequest.NotifyTxnStatus', readChangeDataRequest_NotifyTxnStatus, bytes, budget),
  readFrom: readChangeDataRequest_NotifyTxnStatus,
  writeTo: writeChangeDataRequest_NotifyTxnStatus,
}

const ChangeDataRequest_NotifyTxnStatusFields: readonly number[] = [1]

function readChangeDataRequest_NotifyTxnStatus(reader: WireReader, end: number, into?: ChangeDataRequest_NotifyTxnStatus): ChangeDataRequest_NotifyTxnStatus {
  const message: ChangeDataRequest_NotifyTxnStatus = into ?? { txnStatus: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.txnStatus.push(readTxnStatus(reader, reader.end()))
        break
      default:
        reader.skip(tag, ChangeDataRequest_NotifyTxnStatusFields)
    }
  }
  reader.close(end)
  return message
}

function writeChangeDataRequest_NotifyTxnStatus(writer: WireWriter, message: ChangeDataRequest_NotifyTxnStatus): void {
  for (let at = message.txnStatus.length - 1; at >= 0; at--) {
    const value = message.txnStatus[at]!
    const mark1 = writer.size
    writeTxnStatus(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface Header {
  clusterId: bigint
  ticdcVersion: string
}

export const Header: MessageDefinition<Header> = {
  typeName: 'cdcpb.Header',
  create: (init) => ({
    clusterId: init?.clusterId ?? 0n,
    ticdcVersion: init?.ticdcVersion ?? '',
  }),
  encode: (message) => encodeWith(writeHeader, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Header', readHeader, bytes, budget),
  readFrom: readHeader,
  writeTo: writeHeader,
}

const HeaderFields: readonly number[] = [1, 2]

function readHeader(reader: WireReader, end: number, into?: Header): Header {
  const message: Header = into ?? { clusterId: 0n, ticdcVersion: '' }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.clusterId = reader.uint64()
        break
      case 18:
        message.ticdcVersion = reader.string()
        break
      default:
        reader.skip(tag, HeaderFields)
    }
  }
  reader.close(end)
  return message
}

function writeHeader(writer: WireWriter, message: Header): void {
  if (message.ticdcVersion !== '') {
    writer.string(message.ticdcVersion)
    writer.tag1(18)
  }
  if (message.clusterId !== 0n) {
    writer.uint64(message.clusterId)
    writer.tag1(8)
  }
}

export interface TxnStatus {
  startTs: bigint
  minCommitTs: bigint
  commitTs: bigint
  isRolledBack: boolean
}

export const TxnStatus: MessageDefinition<TxnStatus> = {
  typeName: 'cdcpb.TxnStatus',
  create: (init) => ({
    startTs: init?.startTs ?? 0n,
    minCommitTs: init?.minCommitTs ?? 0n,
    commitTs: init?.commitTs ?? 0n,
    isRolledBack: init?.isRolledBack ?? false,
  }),
  encode: (message) => encodeWith(writeTxnStatus, message),
  decode: (bytes, budget) => decodeWith('cdcpb.TxnStatus', readTxnStatus, bytes, budget),
  readFrom: readTxnStatus,
  writeTo: writeTxnStatus,
}

const TxnStatusFields: readonly number[] = [1, 2, 3, 4]

function readTxnStatus(reader: WireReader, end: number, into?: TxnStatus): TxnStatus {
  const message: TxnStatus = into ?? { startTs: 0n, minCommitTs: 0n, commitTs: 0n, isRolledBack: false }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.startTs = reader.uint64()
        break
      case 16:
        message.minCommitTs = reader.uint64()
        break
      case 24:
        message.commitTs = reader.uint64()
        break
      case 32:
        message.isRolledBack = reader.bool()
        break
      default:
        reader.skip(tag, TxnStatusFields)
    }
  }
  reader.close(end)
  return message
}

function writeTxnStatus(writer: WireWriter, message: TxnStatus): void {
  if (message.isRolledBack) {
    writer.bool(message.isRolledBack)
    writer.tag1(32)
  }
  if (message.commitTs !== 0n) {
    writer.uint64(message.commitTs)
    writer.tag1(24)
  }
  if (message.minCommitTs !== 0n) {
    writer.uint64(message.minCommitTs)
    writer.tag1(16)
  }
  if (message.startTs !== 0n) {
    writer.uint64(message.startTs)
    writer.tag1(8)
  }
}

export interface ChangeDataEvent {
  events: Event[]
  resolvedTs: ResolvedTs | undefined
}

export const ChangeDataEvent: MessageDefinition<ChangeDataEvent> = {
  typeName: 'cdcpb.ChangeDataEvent',
  create: (init) => ({
    events: init?.events ?? [],
    resolvedTs: init?.resolvedTs,
  }),
  encode: (message) => encodeWith(writeChangeDataEvent, message),
  decode: (bytes, budget) => decodeWith('cdcpb.ChangeDataEvent', readChangeDataEvent, bytes, budget),
  readFrom: readChangeDataEvent,
  writeTo: writeChangeDataEvent,
}

const ChangeDataEventFields: readonly number[] = [1, 2]

function readChangeDataEvent(reader: WireReader, end: number, into?: ChangeDataEvent): ChangeDataEvent {
  const message: ChangeDataEvent = into ?? { events: [], resolvedTs: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.events.push(readEvent(reader, reader.end()))
        break
      case 18:
        message.resolvedTs = readResolvedTs(reader, reader.end(), message.resolvedTs)
        break
      default:
        reader.skip(tag, ChangeDataEventFields)
    }
  }
  reader.close(end)
  return message
}

function writeChangeDataEvent(writer: WireWriter, message: ChangeDataEvent): void {
  if (message.resolvedTs !== undefined) {
    const mark2 = writer.size
    writeResolvedTs(writer, message.resolvedTs)
    writer.length(mark2)
    writer.tag1(18)
  }
  for (let at = message.events.length - 1; at >= 0; at--) {
    const value = message.events[at]!
    const mark1 = writer.size
    writeEvent(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface ResolvedTs {
  regions: number[]
  ts: bigint
  requestId: number
}

export const ResolvedTs: MessageDefinition<ResolvedTs> = {
  typeName: 'cdcpb.ResolvedTs',
  create: (init) => ({
    regions: init?.regions ?? [],
    ts: init?.ts ?? 0n,
    requestId: init?.requestId ?? 0,
  }),
  encode: (message) => encodeWith(writeResolvedTs, message),
  decode: (bytes, budget) => decodeWith('cdcpb.ResolvedTs', readResolvedTs, bytes, budget),
  readFrom: readResolvedTs,
  writeTo: writeResolvedTs,
}

const ResolvedTsFields: readonly number[] = [1, 2, 3]

function readResolvedTs(reader: WireReader, end: number, into?: ResolvedTs): ResolvedTs {
  const message: ResolvedTs = into ?? { regions: [], ts: 0n, requestId: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.regions.push(reader.uint64Number())
        break
      case 10:
        {
          const packedEnd = reader.end()
          while (reader.hasElement(packedEnd)) message.regions.push(reader.uint64Number())
          reader.close(packedEnd)
        }
        break
      case 16:
        message.ts = reader.uint64()
        break
      case 24:
        message.requestId = reader.uint64Number()
        break
      default:
        reader.skip(tag, ResolvedTsFields)
    }
  }
  reader.close(end)
  return message
}

function writeResolvedTs(writer: WireWriter, message: ResolvedTs): void {
  if (message.requestId !== 0) {
    writer.uint64Number(message.requestId)
    writer.tag1(24)
  }
  if (message.ts !== 0n) {
    writer.uint64(message.ts)
    writer.tag1(16)
  }
  if (message.regions.length !== 0) {
    const mark = writer.size
    for (let at = message.regions.length - 1; at >= 0; at--) writer.uint64Number(message.regions[at]!)
    writer.length(mark)
    writer.tag1(10)
  }
}

export interface Event {
  regionId: number
  index: number
  event: Event_Event | undefined
  requestId: number
}

export type Event_Event =
  | { case: 'entries'; value: Event_Entries }
  | { case: 'admin'; value: Event_Admin }
  | { case: 'error'; value: Error }
  | { case: 'resolvedTs'; value: bigint }
  | { case: 'longTxn'; value: Event_LongTxn }

export const Event: MessageDefinition<Event> = {
  typeName: 'cdcpb.Event',
  create: (init) => ({
    regionId: init?.regionId ?? 0,
    index: init?.index ?? 0,
    event: init?.event,
    requestId: init?.requestId ?? 0,
  }),
  encode: (message) => encodeWith(writeEvent, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Event', readEvent, bytes, budget),
  readFrom: readEvent,
  writeTo: writeEvent,
}

const EventFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8]

function readEvent(reader: WireReader, end: number, into?: Event): Event {
  const message: Event = into ?? { regionId: 0, index: 0, event: undefined, requestId: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.regionId = reader.uint64Number()
        break
      case 16:
        message.index = reader.uint64Number()
        break
      case 26:
        message.event = { case: 'entries', value: readEvent_Entries(reader, reader.end(), message.event?.case === 'entries' ? message.event.value : undefined) }
        break
      case 34:
        message.event = { case: 'admin', value: readEvent_Admin(reader, reader.end(), message.event?.case === 'admin' ? message.event.value : undefined) }
        break
      case 42:
        message.event = { case: 'error', value: readError(reader, reader.end(), message.event?.case === 'error' ? message.event.value : undefined) }
        break
      case 48:
        message.event = { case: 'resolvedTs', value: reader.uint64() }
        break
      case 56:
        message.requestId = reader.uint64Number()
        break
      case 66:
        message.event = { case: 'longTxn', value: readEvent_LongTxn(reader, reader.end(), message.event?.case === 'longTxn' ? message.event.value : undefined) }
        break
      default:
        reader.skip(tag, EventFields)
    }
  }
  reader.close(end)
  return message
}

function writeEvent(writer: WireWriter, message: Event): void {
  if (message.event?.case === 'longTxn') {
    const value = message.event.value
    const mark8 = writer.size
    writeEvent_LongTxn(writer, value)
    writer.length(mark8)
    writer.tag1(66)
  }
  if (message.requestId !== 0) {
    writer.uint64Number(message.requestId)
    writer.tag1(56)
  }
  if (message.event?.case === 'resolvedTs') {
    const value = message.event.value
    writer.uint64(value)
    writer.tag1(48)
  }
  if (message.event?.case === 'error') {
    const value = message.event.value
    const mark5 = writer.size
    writeError(writer, value)
    writer.length(mark5)
    writer.tag1(42)
  }
  if (message.event?.case === 'admin') {
    const value = message.event.value
    const mark4 = writer.size
    writeEvent_Admin(writer, value)
    writer.length(mark4)
    writer.tag1(34)
  }
  if (message.event?.case === 'entries') {
    const value = message.event.value
    const mark3 = writer.size
    writeEvent_Entries(writer, value)
    writer.length(mark3)
    writer.tag1(26)
  }
  if (message.index !== 0) {
    writer.uint64Number(message.index)
    writer.tag1(16)
  }
  if (message.regionId !== 0) {
    writer.uint64Number(message.regionId)
    writer.tag1(8)
  }
}

export interface Event_Row {
  startTs: bigint
  commitTs: bigint
  type: Event_LogType
  opType: Event_Row_OpType
  key: Uint8Array
  value: Uint8Array
  oldValue: Uint8Array
  expireTsUnixSecs: bigint
  txnSource: bigint
  generation: bigint
}

export const Event_Row: MessageDefinition<Event_Row> = {
  typeName: 'cdcpb.Event.Row',
  create: (init) => ({
    startTs: init?.startTs ?? 0n,
    commitTs: init?.commitTs ?? 0n,
    type: init?.type ?? 0,
    opType: init?.opType ?? 0,
    key: init?.key ?? emptyBytes,
    value: init?.value ?? emptyBytes,
    oldValue: init?.oldValue ?? emptyBytes,
    expireTsUnixSecs: init?.expireTsUnixSecs ?? 0n,
    txnSource: init?.txnSource ?? 0n,
    generation: init?.generation ?? 0n,
  }),
  encode: (message) => encodeWith(writeEvent_Row, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Event.Row', readEvent_Row, bytes, budget),
  readFrom: readEvent_Row,
  writeTo: writeEvent_Row,
}

const Event_RowFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]

function readEvent_Row(reader: WireReader, end: number, into?: Event_Row): Event_Row {
  const message: Event_Row = into ?? { startTs: 0n, commitTs: 0n, type: 0, opType: 0, key: emptyBytes, value: emptyBytes, oldValue: emptyBytes, expireTsUnixSecs: 0n, txnSource: 0n, generation: 0n }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.startTs = reader.uint64()
        break
      case 16:
        message.commitTs = reader.uint64()
        break
      case 24:
        message.type = reader.int32() as Event_LogType
        break
      case 32:
        message.opType = reader.int32() as Event_Row_OpType
        break
      case 42:
        message.key = reader.bytes()
        break
      case 50:
        message.value = reader.bytes()
        break
      case 58:
        message.oldValue = reader.bytes()
        break
      case 64:
        message.expireTsUnixSecs = reader.uint64()
        break
      case 72:
        message.txnSource = reader.uint64()
        break
      case 80:
        message.generation = reader.uint64()
        break
      default:
        reader.skip(tag, Event_RowFields)
    }
  }
  reader.close(end)
  return message
}

function writeEvent_Row(writer: WireWriter, message: Event_Row): void {
  if (message.generation !== 0n) {
    writer.uint64(message.generation)
    writer.tag1(80)
  }
  if (message.txnSource !== 0n) {
    writer.uint64(message.txnSource)
    writer.tag1(72)
  }
  if (message.expireTsUnixSecs !== 0n) {
    writer.uint64(message.expireTsUnixSecs)
    writer.tag1(64)
  }
  if (message.oldValue.length !== 0) {
    writer.bytes(message.oldValue)
    writer.tag1(58)
  }
  if (message.value.length !== 0) {
    writer.bytes(message.value)
    writer.tag1(50)
  }
  if (message.key.length !== 0) {
    writer.bytes(message.key)
    writer.tag1(42)
  }
  if (message.opType !== 0) {
    writer.int32(message.opType)
    writer.tag1(32)
  }
  if (message.type !== 0) {
    writer.int32(message.type)
    writer.tag1(24)
  }
  if (message.commitTs !== 0n) {
    writer.uint64(message.commitTs)
    writer.tag1(16)
  }
  if (message.startTs !== 0n) {
    writer.uint64(message.startTs)
    writer.tag1(8)
  }
}

export interface Event_Entries {
  entries: Event_Row[]
}

export const Event_Entries: MessageDefinition<Event_Entries> = {
  typeName: 'cdcpb.Event.Entries',
  create: (init) => ({
    entries: init?.entries ?? [],
  }),
  encode: (message) => encodeWith(writeEvent_Entries, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Event.Entries', readEvent_Entries, bytes, budget),
  readFrom: readEvent_Entries,
  writeTo: writeEvent_Entries,
}

const Event_EntriesFields: readonly number[] = [1]

function readEvent_Entries(reader: WireReader, end: number, into?: Event_Entries): Event_Entries {
  const message: Event_Entries = into ?? { entries: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.entries.push(readEvent_Row(reader, reader.end()))
        break
      default:
        reader.skip(tag, Event_EntriesFields)
    }
  }
  reader.close(end)
  return message
}

function writeEvent_Entries(writer: WireWriter, message: Event_Entries): void {
  for (let at = message.entries.length - 1; at >= 0; at--) {
    const value = message.entries[at]!
    const mark1 = writer.size
    writeEvent_Row(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface Event_Admin {
  adminRequest: raft_cmdpb.AdminRequest | undefined
  adminResponse: raft_cmdpb.AdminResponse | undefined
}

export const Event_Admin: MessageDefinition<Event_Admin> = {
  typeName: 'cdcpb.Event.Admin',
  create: (init) => ({
    adminRequest: init?.adminRequest,
    adminResponse: init?.adminResponse,
  }),
  encode: (message) => encodeWith(writeEvent_Admin, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Event.Admin', readEvent_Admin, bytes, budget),
  readFrom: readEvent_Admin,
  writeTo: writeEvent_Admin,
}

const Event_AdminFields: readonly number[] = [1, 2]

function readEvent_Admin(reader: WireReader, end: number, into?: Event_Admin): Event_Admin {
  const message: Event_Admin = into ?? { adminRequest: undefined, adminResponse: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.adminRequest = raft_cmdpb.AdminRequest.readFrom(reader, reader.end(), message.adminRequest)
        break
      case 18:
        message.adminResponse = raft_cmdpb.AdminResponse.readFrom(reader, reader.end(), message.adminResponse)
        break
      default:
        reader.skip(tag, Event_AdminFields)
    }
  }
  reader.close(end)
  return message
}

function writeEvent_Admin(writer: WireWriter, message: Event_Admin): void {
  if (message.adminResponse !== undefined) {
    const mark2 = writer.size
    raft_cmdpb.AdminResponse.writeTo(writer, message.adminResponse)
    writer.length(mark2)
    writer.tag1(18)
  }
  if (message.adminRequest !== undefined) {
    const mark1 = writer.size
    raft_cmdpb.AdminRequest.writeTo(writer, message.adminRequest)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface Event_LongTxn {
  txnInfo: TxnInfo[]
}

export const Event_LongTxn: MessageDefinition<Event_LongTxn> = {
  typeName: 'cdcpb.Event.LongTxn',
  create: (init) => ({
    txnInfo: init?.txnInfo ?? [],
  }),
  encode: (message) => encodeWith(writeEvent_LongTxn, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Event.LongTxn', readEvent_LongTxn, bytes, budget),
  readFrom: readEvent_LongTxn,
  writeTo: writeEvent_LongTxn,
}

const Event_LongTxnFields: readonly number[] = [1]

function readEvent_LongTxn(reader: WireReader, end: number, into?: Event_LongTxn): Event_LongTxn {
  const message: Event_LongTxn = into ?? { txnInfo: [] }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.txnInfo.push(readTxnInfo(reader, reader.end()))
        break
      default:
        reader.skip(tag, Event_LongTxnFields)
    }
  }
  reader.close(end)
  return message
}

function writeEvent_LongTxn(writer: WireWriter, message: Event_LongTxn): void {
  for (let at = message.txnInfo.length - 1; at >= 0; at--) {
    const value = message.txnInfo[at]!
    const mark1 = writer.size
    writeTxnInfo(writer, value)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface TxnInfo {
  startTs: bigint
  primary: Uint8Array
}

export const TxnInfo: MessageDefinition<TxnInfo> = {
  typeName: 'cdcpb.TxnInfo',
  create: (init) => ({
    startTs: init?.startTs ?? 0n,
    primary: init?.primary ?? emptyBytes,
  }),
  encode: (message) => encodeWith(writeTxnInfo, message),
  decode: (bytes, budget) => decodeWith('cdcpb.TxnInfo', readTxnInfo, bytes, budget),
  readFrom: readTxnInfo,
  writeTo: writeTxnInfo,
}

const TxnInfoFields: readonly number[] = [1, 2]

function readTxnInfo(reader: WireReader, end: number, into?: TxnInfo): TxnInfo {
  const message: TxnInfo = into ?? { startTs: 0n, primary: emptyBytes }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.startTs = reader.uint64()
        break
      case 18:
        message.primary = reader.bytes()
        break
      default:
        reader.skip(tag, TxnInfoFields)
    }
  }
  reader.close(end)
  return message
}

function writeTxnInfo(writer: WireWriter, message: TxnInfo): void {
  if (message.primary.length !== 0) {
    writer.bytes(message.primary)
    writer.tag1(18)
  }
  if (message.startTs !== 0n) {
    writer.uint64(message.startTs)
    writer.tag1(8)
  }
}

export interface Error {
  notLeader: errorpb.NotLeader | undefined
  regionNotFound: errorpb.RegionNotFound | undefined
  epochNotMatch: errorpb.EpochNotMatch | undefined
  duplicateRequest: DuplicateRequest | undefined
  compatibility: Compatibility | undefined
  clusterIdMismatch: ClusterIDMismatch | undefined
  serverIsBusy: errorpb.ServerIsBusy | undefined
  congested: Congested | undefined
  changesCollected: ChangesCollected | undefined
}

export const Error: MessageDefinition<Error> = {
  typeName: 'cdcpb.Error',
  create: (init) => ({
    notLeader: init?.notLeader,
    regionNotFound: init?.regionNotFound,
    epochNotMatch: init?.epochNotMatch,
    duplicateRequest: init?.duplicateRequest,
    compatibility: init?.compatibility,
    clusterIdMismatch: init?.clusterIdMismatch,
    serverIsBusy: init?.serverIsBusy,
    congested: init?.congested,
    changesCollected: init?.changesCollected,
  }),
  encode: (message) => encodeWith(writeError, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Error', readError, bytes, budget),
  readFrom: readError,
  writeTo: writeError,
}

const ErrorFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 100]

function readError(reader: WireReader, end: number, into?: Error): Error {
  const message: Error = into ?? { notLeader: undefined, regionNotFound: undefined, epochNotMatch: undefined, duplicateRequest: undefined, compatibility: undefined, clusterIdMismatch: undefined, serverIsBusy: undefined, congested: undefined, changesCollected: undefined }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.notLeader = errorpb.NotLeader.readFrom(reader, reader.end(), message.notLeader)
        break
      case 18:
        message.regionNotFound = errorpb.RegionNotFound.readFrom(reader, reader.end(), message.regionNotFound)
        break
      case 26:
        message.epochNotMatch = errorpb.EpochNotMatch.readFrom(reader, reader.end(), message.epochNotMatch)
        break
      case 34:
        message.duplicateRequest = readDuplicateRequest(reader, reader.end(), message.duplicateRequest)
        break
      case 42:
        message.compatibility = readCompatibility(reader, reader.end(), message.compatibility)
        break
      case 50:
        message.clusterIdMismatch = readClusterIDMismatch(reader, reader.end(), message.clusterIdMismatch)
        break
      case 58:
        message.serverIsBusy = errorpb.ServerIsBusy.readFrom(reader, reader.end(), message.serverIsBusy)
        break
      case 66:
        message.congested = readCongested(reader, reader.end(), message.congested)
        break
      case 802:
        message.changesCollected = readChangesCollected(reader, reader.end(), message.changesCollected)
        break
      default:
        reader.skip(tag, ErrorFields)
    }
  }
  reader.close(end)
  return message
}

function writeError(writer: WireWriter, message: Error): void {
  if (message.changesCollected !== undefined) {
    const mark100 = writer.size
    writeChangesCollected(writer, message.changesCollected)
    writer.length(mark100)
    writer.tag(802)
  }
  if (message.congested !== undefined) {
    const mark8 = writer.size
    writeCongested(writer, message.congested)
    writer.length(mark8)
    writer.tag1(66)
  }
  if (message.serverIsBusy !== undefined) {
    const mark7 = writer.size
    errorpb.ServerIsBusy.writeTo(writer, message.serverIsBusy)
    writer.length(mark7)
    writer.tag1(58)
  }
  if (message.clusterIdMismatch !== undefined) {
    const mark6 = writer.size
    writeClusterIDMismatch(writer, message.clusterIdMismatch)
    writer.length(mark6)
    writer.tag1(50)
  }
  if (message.compatibility !== undefined) {
    const mark5 = writer.size
    writeCompatibility(writer, message.compatibility)
    writer.length(mark5)
    writer.tag1(42)
  }
  if (message.duplicateRequest !== undefined) {
    const mark4 = writer.size
    writeDuplicateRequest(writer, message.duplicateRequest)
    writer.length(mark4)
    writer.tag1(34)
  }
  if (message.epochNotMatch !== undefined) {
    const mark3 = writer.size
    errorpb.EpochNotMatch.writeTo(writer, message.epochNotMatch)
    writer.length(mark3)
    writer.tag1(26)
  }
  if (message.regionNotFound !== undefined) {
    const mark2 = writer.size
    errorpb.RegionNotFound.writeTo(writer, message.regionNotFound)
    writer.length(mark2)
    writer.tag1(18)
  }
  if (message.notLeader !== undefined) {
    const mark1 = writer.size
    errorpb.NotLeader.writeTo(writer, message.notLeader)
    writer.length(mark1)
    writer.tag1(10)
  }
}

export interface DuplicateRequest {
  regionId: number
}

export const DuplicateRequest: MessageDefinition<DuplicateRequest> = {
  typeName: 'cdcpb.DuplicateRequest',
  create: (init) => ({
    regionId: init?.regionId ?? 0,
  }),
  encode: (message) => encodeWith(writeDuplicateRequest, message),
  decode: (bytes, budget) => decodeWith('cdcpb.DuplicateRequest', readDuplicateRequest, bytes, budget),
  readFrom: readDuplicateRequest,
  writeTo: writeDuplicateRequest,
}

const DuplicateRequestFields: readonly number[] = [1]

function readDuplicateRequest(reader: WireReader, end: number, into?: DuplicateRequest): DuplicateRequest {
  const message: DuplicateRequest = into ?? { regionId: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.regionId = reader.uint64Number()
        break
      default:
        reader.skip(tag, DuplicateRequestFields)
    }
  }
  reader.close(end)
  return message
}

function writeDuplicateRequest(writer: WireWriter, message: DuplicateRequest): void {
  if (message.regionId !== 0) {
    writer.uint64Number(message.regionId)
    writer.tag1(8)
  }
}

export interface Compatibility {
  requiredVersion: string
}

export const Compatibility: MessageDefinition<Compatibility> = {
  typeName: 'cdcpb.Compatibility',
  create: (init) => ({
    requiredVersion: init?.requiredVersion ?? '',
  }),
  encode: (message) => encodeWith(writeCompatibility, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Compatibility', readCompatibility, bytes, budget),
  readFrom: readCompatibility,
  writeTo: writeCompatibility,
}

const CompatibilityFields: readonly number[] = [1]

function readCompatibility(reader: WireReader, end: number, into?: Compatibility): Compatibility {
  const message: Compatibility = into ?? { requiredVersion: '' }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 10:
        message.requiredVersion = reader.string()
        break
      default:
        reader.skip(tag, CompatibilityFields)
    }
  }
  reader.close(end)
  return message
}

function writeCompatibility(writer: WireWriter, message: Compatibility): void {
  if (message.requiredVersion !== '') {
    writer.string(message.requiredVersion)
    writer.tag1(10)
  }
}

export interface ClusterIDMismatch {
  current: bigint
  request: bigint
}

export const ClusterIDMismatch: MessageDefinition<ClusterIDMismatch> = {
  typeName: 'cdcpb.ClusterIDMismatch',
  create: (init) => ({
    current: init?.current ?? 0n,
    request: init?.request ?? 0n,
  }),
  encode: (message) => encodeWith(writeClusterIDMismatch, message),
  decode: (bytes, budget) => decodeWith('cdcpb.ClusterIDMismatch', readClusterIDMismatch, bytes, budget),
  readFrom: readClusterIDMismatch,
  writeTo: writeClusterIDMismatch,
}

const ClusterIDMismatchFields: readonly number[] = [1, 2]

function readClusterIDMismatch(reader: WireReader, end: number, into?: ClusterIDMismatch): ClusterIDMismatch {
  const message: ClusterIDMismatch = into ?? { current: 0n, request: 0n }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.current = reader.uint64()
        break
      case 16:
        message.request = reader.uint64()
        break
      default:
        reader.skip(tag, ClusterIDMismatchFields)
    }
  }
  reader.close(end)
  return message
}

function writeClusterIDMismatch(writer: WireWriter, message: ClusterIDMismatch): void {
  if (message.request !== 0n) {
    writer.uint64(message.request)
    writer.tag1(16)
  }
  if (message.current !== 0n) {
    writer.uint64(message.current)
    writer.tag1(8)
  }
}

export interface Congested {
  regionId: number
}

export const Congested: MessageDefinition<Congested> = {
  typeName: 'cdcpb.Congested',
  create: (init) => ({
    regionId: init?.regionId ?? 0,
  }),
  encode: (message) => encodeWith(writeCongested, message),
  decode: (bytes, budget) => decodeWith('cdcpb.Congested', readCongested, bytes, budget),
  readFrom: readCongested,
  writeTo: writeCongested,
}

const CongestedFields: readonly number[] = [1]

function readCongested(reader: WireReader, end: number, into?: Congested): Congested {
  const message: Congested = into ?? { regionId: 0 }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.regionId = reader.uint64Number()
        break
      default:
        reader.skip(tag, CongestedFields)
    }
  }
  reader.close(end)
  return message
}

function writeCongested(writer: WireWriter, message: Congested): void {
  if (message.regionId !== 0) {
    writer.uint64Number(message.regionId)
    writer.tag1(8)
  }
}

export interface ChangesCollected {
  regionId: number
  checkpointTs: bigint
  safePoint: bigint
}

export const ChangesCollected: MessageDefinition<ChangesCollected> = {
  typeName: 'cdcpb.ChangesCollected',
  create: (init) => ({
    regionId: init?.regionId ?? 0,
    checkpointTs: init?.checkpointTs ?? 0n,
    safePoint: init?.safePoint ?? 0n,
  }),
  encode: (message) => encodeWith(writeChangesCollected, message),
  decode: (bytes, budget) => decodeWith('cdcpb.ChangesCollected', readChangesCollected, bytes, budget),
  readFrom: readChangesCollected,
  writeTo: writeChangesCollected,
}

const ChangesCollectedFields: readonly number[] = [1, 2, 3]

function readChangesCollected(reader: WireReader, end: number, into?: ChangesCollected): ChangesCollected {
  const message: ChangesCollected = into ?? { regionId: 0, checkpointTs: 0n, safePoint: 0n }
  while (reader.pos < end) {
    const tag = reader.tag()
    switch (tag) {
      case 8:
        message.regionId = reader.uint64Number()
        break
      case 16:
        message.checkpointTs = reader.uint64()
        break
      case 24:
        message.safePoint = reader.uint64()
        break
      default:
        reader.skip(tag, ChangesCollectedFields)
    }
  }
  reader.close(end)
  return message
}

function writeChangesCollected(writer: WireWriter, message: ChangesCollected): void {
  if (message.safePoint !== 0n) {
    writer.uint64(message.safePoint)
    writer.tag1(24)
  }
  if (message.checkpointTs !== 0n) {
    writer.uint64(message.checkpointTs)
    writer.tag1(16)
  }
  if (message.regionId !== 0) {
    writer.uint64Number(message.regionId)
    writer.tag1(8)
  }
}
