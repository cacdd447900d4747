import { checkArgument, is } from './arguments.ts'

/** A size in bytes, such as the result of {@link KiB}, {@link MiB} or {@link GiB}. */
export type ByteCount = number & { readonly brand?: 'ByteCount' }

/** Converts kibibytes to bytes. */
export const KiB = (count: number): ByteCount => {
  checkArgument('count', count, is.anyNumber)
  return count * 1024
}
/** Converts mebibytes to bytes. */
export const MiB = (count: number): ByteCount => {
  checkArgument('count', count, is.anyNumber)
  return count * 1024 ** 2
}
/** Converts gibibytes to bytes. */
export const GiB = (count: number): ByteCount => {
  checkArgument('count', count, is.anyNumber)
  return count * 1024 ** 3
}
