import { isNot, type Unsupported } from '../configuration/features.ts';

/** What a binding can say and this version does not act on yet. */
export const unsupportedInBinding: readonly Unsupported[] = [
  { at: ['replicas'], when: isNot(1), feature: 'more than one replica' },
  { at: ['roots', '*'], feature: 'roots of one target (the directories of fleet.toml hold for all)' },
  { at: ['trust'], feature: 'trust-anchor stores (each target has its one signer)' },
];
