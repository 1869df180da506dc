import type { PackageManager } from './manager.ts';

/** Without this setting, node_modules/.bin holds shell scripts that contain the path of the build directory. */
const INSTALL = ['install', '--frozen-lockfile', '--config.prefer-symlinked-executables=true'];

export const pnpm: PackageManager = {
  program: 'pnpm',
  lockfiles: ['pnpm-lock.yaml'],
  whole: INSTALL,
  serving: [...INSTALL, '--prod'],
  // `pnpm prune` covers only the root of a workspace. `pnpm install` asks for confirmation before it removes packages.
  prune: [...INSTALL, '--prod', '--config.confirmModulesPurge=false'],
  settings: ['.npmrc', 'pnpm-workspace.yaml'],
  whyUncached: () => 'pnpm ties node_modules to the place where it was made',
  hoists: false,
  registry: 'registry.npmjs.org',
};
