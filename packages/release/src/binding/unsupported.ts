import type { Unsupported } from '../configuration/features.ts';

/** Binding fields that this version parses but does not implement yet. */
export const unsupportedInBinding: readonly Unsupported[] = [
  { at: ['roots', '*'], feature: 'roots of one target (the directories of fleet.toml hold for all)' },
  { at: ['trust'], feature: 'trust-anchor stores (each target has its one signer)' },
];
