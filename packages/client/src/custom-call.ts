import { type CommandKind, type CustomCommand, concatBytes } from '@stratakv/core'
import { checkArgument, checkBytes, customCommandCheck } from '@stratakv/core/internal'
import { tikvMethods } from '@stratakv/proto'
import { RawCoprocessorRequest } from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { ByteSlab, type Bytes } from './bytes.ts'
import type { CallRunner } from './call-runner.ts'
import { serverError } from './errors.ts'
import type { RawClientOptions } from './raw-options.ts'
import type { RegionRequests } from './region-requests.ts'
import { type TxnCallOptions, validCallOptions } from './txn/txn-env.ts'

/** Implements `TikvClient.call`. */
export function createCustomCaller(
  calls: CallRunner,
  requests: Readonly<Record<CommandKind, RegionRequests>>,
  { timeoutMs, maxBackoffMs }: Pick<RawClientOptions, 'timeoutMs' | 'maxBackoffMs'>,
) {
  let slab: ByteSlab | undefined
  return async <Input, Output>(
    command: CustomCommand<Input, Output>,
    key: Bytes,
    input: Input,
    options?: TxnCallOptions,
  ): Promise<Output> => {
    checkArgument('command', command, customCommandCheck)
    checkArgument('options', options, validCallOptions)

    const { name, kind = 'txn', isIdempotent = false, output } = command
    slab ??= new ByteSlab()
    const startKey = slab.copyArgument('key', key)
    const encoded = command.input.encode(input)
    checkBytes('command.input.encode()', encoded)
    // A codec may return the input itself, or a buffer that it reuses.
    const data = slab.copy(encoded)

    const ranges = [{ startKey, endKey: concatBytes(startKey, Uint8Array.of(0)) }]
    const request = RawCoprocessorRequest.create({ coprName: name, ranges, data })
    const rpc = {
      method: tikvMethods.rawCoprocessor,
      batchName: 'rawCoprocessor',
      timeoutMs,
      isAtMostOnce: !isIdempotent,
    } as const

    return calls.run({ name, isWrite: true }, maxBackoffMs, options?.signal, async (scope) => {
      const response = await requests[kind].callKey(
        scope,
        rpc,
        kind === 'txn' ? encodeBytes(startKey) : startKey,
        request,
      )
      if (response.error !== '') throw serverError(name, response.error)
      return output.decode(response.data)
    })
  }
}
