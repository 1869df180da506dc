import type { Unsupported } from '../configuration/features.ts';

/** What a binding can say and this version does not act on yet. */
export const unsupportedInBinding: readonly Unsupported[] = [
  { at: ['roots', '*'], feature: 'roots of one target (the directories of fleet.toml hold for all)' },
  { at: ['trust'], feature: 'trust-anchor stores (each target has its one signer)' },
];
