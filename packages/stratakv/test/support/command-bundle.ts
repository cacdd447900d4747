// @ts-expect-error: the build script is plain JavaScript without types.
import { bundleCli as bundleUntyped } from '../../bundle.mjs'

/** Bundles the CLI from the current sources and resolves to its path, so that tests need no build. */
export const bundleCli: () => Promise<string> = bundleUntyped
