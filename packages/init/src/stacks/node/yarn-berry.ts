import { textOf } from '../../facts.ts';
import { manifestOf } from '../../guess/manifest.ts';
import type { PackageManager } from './manager.ts';

/** Yarn 2 and later. */
export const yarnBerry: PackageManager = {
  program: 'yarn',
  lockfiles: ['yarn.lock'],
  isUsed: (facts, files) =>
    files.includes('.yarnrc.yml') ||
    /^yarn@(?!1\.)/.test(String((facts.workspace?.root.manifest ?? manifestOf(facts))?.packageManager)) ||
    /^__metadata:/m.test(textOf(facts, 'yarn.lock') ?? ''),
  whole: ['install', '--immutable'],
  // Before Yarn 4, omitting dev dependencies needs a plugin.
  serving: ['install', '--immutable'],
  prune: null,
  settings: [],
  whyUncached: () => 'the settings of Yarn may name other files of the source',
  hoists: true,
  // Plug'n'Play would load packages from a cache outside the release, and only through Yarn.
  buildVariables: { YARN_NODE_LINKER: 'node-modules' },
  registry: 'registry.yarnpkg.com',
};
