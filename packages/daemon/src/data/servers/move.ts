import { join } from 'node:path';
import { type Answer, declined } from '@idunn/schemas/answer';
import type { ApiParts } from '../../access/api/deps.ts';
import type { ServerMachine } from './machine.ts';

/** A new major version starts empty, so each database needs a backup with its last write (P6). */
export async function whyNotMoved(
  backups: Pick<ApiParts['backups'], 'list'>,
  targets: readonly { readonly target: string; readonly down?: { since: string; revision: string | null } }[],
  { to, owners }: { readonly to: string; readonly owners: readonly string[] },
  machine: Pick<ServerMachine, 'hasFilesIn'>,
): Promise<Answer<never> | null> {
  if (await machine.hasFilesIn(join(to, 'server/data')))
    return declined('init-exists', `${to} has the files of an earlier server`, 'Rename or delete that directory.');
  for (const { target, down } of targets) {
    if (!owners.includes(target) || !down?.revision) continue;
    const listed = await backups.list(target);
    if (!listed.ok) return declined(listed.refusal.code, listed.refusal.reason, listed.refusal.remedy);
    const taken = listed.value.backups.filter(({ isUploaded }) => !isUploaded);
    if (taken.some(({ takenAt }) => Date.parse(takenAt) >= Date.parse(down.since))) continue;
    const reason = `${target} has no backup with its last writes, and the new server starts empty`;
    return declined('provider-incompatible', reason, `Run idunn backup ${target}, and this command again.`);
  }
  return null;
}
