import type { PackageManager } from './manager.ts';

export const npm: PackageManager = {
  program: 'npm',
  lockfiles: ['package-lock.json', 'npm-shrinkwrap.json'],
  whole: ['ci'],
  serving: ['ci', '--omit=dev'],
  prune: ['prune', '--omit=dev'],
  settings: ['.npmrc'],
  hoists: true,
  registry: 'registry.npmjs.org',
};
