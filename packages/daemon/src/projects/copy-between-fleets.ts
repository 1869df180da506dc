// A project's database files hold their passwords, and no password leaves its fleet. So the upper fleet sends the
// scrubbed databases as dumps, and the lower one loads them into new files.
import type { Readable } from 'node:stream';
import type { Binding } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { tooOldOrAway } from '../apps/staging/carry.ts';
import { runnableRelease, scrubOnMachine } from '../apps/staging/production.ts';
import { type CopyDownOrder, cannot, type StagingCall } from '../apps/staging/work.ts';
import { backupSettings } from '../data/backups/settings.ts';
import { projectScrub } from './previews.ts';

export type FleetCopyOrder = CopyDownOrder & { readonly container?: string | undefined };

/** The order for the upper fleet. Both services must be Compose projects, or neither. */
export function sendingOrder(
  { target, compose }: Binding,
  { container, ...order }: FleetCopyOrder,
): Outcome<CopyDownOrder> {
  const { owner } = order;
  if (owner !== undefined && (owner.state.project === undefined) !== (compose === undefined)) {
    const reason = `Of ${target} and the other fleet’s ${owner.target}, only one is a Compose project.`;
    return cannot(reason, 'Name the same app as the service of both slots.');
  }
  if (compose === undefined) return ok(order);
  return ok({ ...order, project: { container, environment: {}, secrets: [], half: 'dump' } });
}

/** Turns the upper fleet's copy into a backup that the lower one can restore. Only a project's copy changes. */
export async function restorableCopy(call: StagingCall, binding: Binding, copy: Readable): Promise<Outcome<Readable>> {
  const { target } = binding;
  const { project } = projectScrub(call, target, {});
  if (project === undefined) return ok(copy);
  const running = await runnableRelease(call, target);
  if (!running.ok) return running;
  const { machine } = running.value.plan;
  const { backups } = call.drivers.hosts.on(machine);
  if (backups?.write === undefined) return tooOldOrAway(machine);
  const file = await backups.write({ ...backupSettings(target, binding).location, isTemporary: true }, copy);
  if (!file.ok) return file;
  const order = { ...running.value, file: file.value, neutralise: [], uploads: true };
  try {
    return await scrubOnMachine(call, { ...order, project: { ...project, half: 'load' } });
  } finally {
    await backups.remove(target, file.value);
  }
}
