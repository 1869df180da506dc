import type { PackageManager } from './manager.ts';

/** Yarn 1. */
export const yarn: PackageManager = {
  program: 'yarn',
  lockfiles: ['yarn.lock'],
  whole: ['install', '--frozen-lockfile'],
  serving: ['install', '--frozen-lockfile', '--production'],
  prune: ['install', '--frozen-lockfile', '--production'],
  settings: ['.npmrc', '.yarnrc', '.yarnclean'],
  whyUncached({ tracked }, isPruned) {
    if (tracked.some((path) => path.startsWith('.yarn')))
      return 'the settings of Yarn may name other files of the source';
    return isPruned ? 'Yarn would install the packages again in the step "prune"' : null;
  },
  hoists: true,
  registry: 'registry.yarnpkg.com',
};
