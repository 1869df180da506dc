import { chmodSync, mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { isInstalled, run } from '../router/programs.ts';

export const NO_XFS =
  (process.getuid?.() !== 0 && 'mounting XFS needs root') || (!isInstalled('mkfs.xfs') && 'mkfs.xfs is not installed');

/** Mounts a new XFS in a sparse file until the scope ends. Returns its directory. */
export async function mountXfs(scope: Scope, megabytes: number): Promise<string> {
  const home = mkdtempSync('/tmp/xfs-');
  const [image, directory] = [join(home, 'image'), join(home, 'm')];
  scope.after(() => Promise.resolve(rmSync(home, { recursive: true })));
  chmodSync(home, 0o755);
  mkdirSync(directory);
  writeFileSync(image, '');
  truncateSync(image, megabytes * 2 ** 20);
  await run(['mkfs.xfs', '-q', '-m', 'reflink=1', image]);
  await run(['mount', '-o', 'loop', image, directory]);
  scope.after(async () => void (await run(['umount', '--lazy', directory])));
  return directory;
}
