import type { Facts } from '../../facts.ts';
import { manifestOf } from '../../guess/manifest.ts';
import { bun } from './bun.ts';
import type { PackageManager } from './manager.ts';
import { npm } from './npm.ts';
import { pnpm } from './pnpm.ts';
import { yarn } from './yarn.ts';
import { yarnBerry } from './yarn-berry.ts';

export const MANAGERS: readonly PackageManager[] = [npm, pnpm, yarnBerry, yarn, bun];

export const LOCKFILES: readonly string[] = MANAGERS.flatMap(({ lockfiles }) => lockfiles);

/**
 * Picks the manager whose lockfile is committed. With several lockfiles or none, the `packageManager` field decides,
 * and npm is the fallback.
 */
export function packageManager(facts: Facts): PackageManager & { readonly locked: boolean } {
  const files = facts.workspace?.rootFiles ?? facts.tracked;
  const named = String((facts.workspace?.root.manifest ?? manifestOf(facts))?.packageManager).split('@')[0];
  const possible = MANAGERS.filter((one) => one.isUsed?.(facts, files) ?? true);
  const locked = possible.filter((one) => one.lockfiles.some((name) => files.includes(name)));
  const manager = (locked.length > 0 ? locked : possible).find(({ program }) => program === named);
  return { ...(manager ?? locked[0] ?? npm), locked: locked.length > 0 };
}
