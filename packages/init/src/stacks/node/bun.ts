import type { PackageManager } from './manager.ts';

export const bun: PackageManager = {
  program: 'bun',
  lockfiles: ['bun.lock', 'bun.lockb'],
  whole: ['install', '--frozen-lockfile'],
  serving: ['install', '--frozen-lockfile', '--production'],
  prune: null,
  settings: ['.npmrc', 'bunfig.toml'],
  hoists: true,
  registry: 'registry.npmjs.org',
};
