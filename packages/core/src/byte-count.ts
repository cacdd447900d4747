import { checkArgument, is } from './arguments.ts'

/** A size in bytes, such as the result of {@link KiB}, {@link MiB} or {@link GiB}. */
export type ByteCount = number & { readonly brand?: 'ByteCount' }

export const KiB = (count: number): ByteCount => {
  checkArgument('count', count, is.anyNumber)
  return count * 1024
}
export const MiB = (count: number): ByteCount => {
  checkArgument('count', count, is.anyNumber)
  return count * 1024 ** 2
}
export const GiB = (count: number): ByteCount => {
  checkArgument('count', count, is.anyNumber)
  return count * 1024 ** 3
}
