export { isEdited } from './binding.ts';
export { type PackagesOptions, required } from './context.ts';
export { areKeysOutdated } from './key-check.ts';
export { isEngineNeed, keptManifest, openManifest, PACKAGE_KEYS } from './manifest.ts';
export type { CarriedAcme, MemberRecords } from './member.ts';
export { packagedIn } from './packaged.ts';
export { createPackages, lacking, type PackageService } from './packages.ts';
export type { RegionPackages } from './port.ts';
export * from './region-key.ts';
