// A separate entry point, so that a node without CDC and resolved timestamps does not load them.
export { ResolvedTsManager, type ResolvedTsManagerDeps } from '../resolved-ts-manager.ts'
export { type CdcService, type CdcServiceDeps, type CdcServiceOptions, openCdcService } from './cdc-service.ts'
