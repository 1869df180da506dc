import { chmodSync, mkdirSync, readlinkSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isErrno } from '@idunn/kernel';
import type { Snapshot } from '@idunn/router';
import { DRAFT, namesIn, removeEmpty, unlinkIfThere } from '@idunn/system/files';
import type { NginxPlaces } from './places.ts';
import { backendOf } from './syntax.ts';

/** Creates directories that nginx's workers, which run as another user, can enter whatever the daemon's umask is. */
export function makeOpenDirectory(directory: string): void {
  const firstCreated = mkdirSync(directory, { recursive: true });
  if (firstCreated === undefined) return;
  for (let made = directory; made.length >= firstCreated.length; made = dirname(made)) chmodSync(made, 0o755);
}

/**
 * Switches an HTTP route with one rename. Returns whether anything changed. The per-port directories are kept, because
 * a worker may still be resolving the old link.
 */
export function pointAtMember(places: NginxPlaces, snapshot: Snapshot): boolean {
  const link = places.memberLink(snapshot.contract.name);
  const target = join('at', backendOf(snapshot) || 'nobody');
  makeOpenDirectory(join(places.links, target));
  try {
    if (readlinkSync(link) === target) return false;
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'EINVAL')) throw error;
  }
  rmSync(`${link}${DRAFT}`, { force: true });
  symlinkSync(target, `${link}${DRAFT}`);
  renameSync(`${link}${DRAFT}`, link);
  return true;
}

/** Called when the last route is removed. */
export async function removeLinks({ links, holdSocket }: NginxPlaces): Promise<void> {
  const members = join(links, 'at');
  await unlinkIfThere(holdSocket);
  for (const name of await namesIn(members)) await removeEmpty(join(members, name));
  for (const directory of [members, links]) await removeEmpty(directory);
}
