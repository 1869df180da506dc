import type { Facts } from '../facts.ts';
import type { BuildStep } from '../model.ts';

type Words = BuildStep['argv'];

/** How packages of Node's are installed from a lockfile, and stripped of what only the build needs. */
export interface PackageManager {
  readonly name: string;
  readonly lockfiles: readonly string[];
  readonly whole: Words;
  readonly serving: Words;
  readonly prune: Words;
}

const NPM: PackageManager = {
  name: 'npm',
  lockfiles: ['package-lock.json', 'npm-shrinkwrap.json'],
  whole: ['npm', 'ci'],
  serving: ['npm', 'ci', '--omit=dev'],
  prune: ['npm', 'prune', '--omit=dev'],
};
const OTHERS: readonly PackageManager[] = [
  {
    name: 'pnpm',
    lockfiles: ['pnpm-lock.yaml'],
    whole: ['pnpm', 'install', '--frozen-lockfile'],
    serving: ['pnpm', 'install', '--frozen-lockfile', '--prod'],
    prune: ['pnpm', 'prune', '--prod'],
  },
  {
    name: 'yarn',
    lockfiles: ['yarn.lock'],
    whole: ['yarn', 'install', '--frozen-lockfile'],
    serving: ['yarn', 'install', '--frozen-lockfile', '--production'],
    prune: ['yarn', 'install', '--frozen-lockfile', '--production'],
  },
];

export const LOCKFILES: readonly string[] = [NPM, ...OTHERS].flatMap(({ lockfiles }) => lockfiles);

/** The one whose lockfile is committed; npm where there is none, or its own beside another. */
export function packageManager({ workspace, tracked }: Facts): PackageManager & { readonly locked: boolean } {
  const files = workspace?.rootFiles ?? tracked;
  const locked = (one: PackageManager): boolean => one.lockfiles.some((name) => files.includes(name));
  const other = locked(NPM) ? undefined : OTHERS.find(locked);
  const manager = { ...(other ?? NPM), locked: other !== undefined || locked(NPM) };
  if (workspace === undefined || manager.name !== 'pnpm') return manager;
  // pnpm prunes only the root of a workspace, and asks before it installs anew.
  return { ...manager, prune: [...manager.serving, '--config.confirmModulesPurge=false'] };
}
