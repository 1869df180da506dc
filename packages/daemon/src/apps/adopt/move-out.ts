// The daemon's steps in undoing an adoption: it gives the data and the address back to the systemd unit.

import { join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { outermost } from '@idunn/stores';
import { BackupKeeper } from '../../data/backups/manager.ts';
import type { AdoptionDeps, RequestOf } from './deps.ts';

/** Copies the data back to the original systemd unit, with the writes made under Idunn. */
export async function returnState(
  { context, drivers, engine }: AdoptionDeps,
  request: RequestOf<'return'>,
  signal: AbortSignal,
): Promise<Outcome<{ readonly keptIn: readonly string[] }>> {
  const { target, id, root, stores, dryRun } = request;
  const servedPlan = await new BackupKeeper(context, drivers).servedPlan(target);
  const gone = await engine.whyStateGone(target, servedPlan?.state ?? null);
  if (gone !== null) return refused(gone);

  const paths = stores.map(({ path }) => join(root, path));
  const missingPath = paths[(await drivers.hosts.local.upkeep.realPaths(target, paths)).indexOf(null)];
  const change =
    missingPath === undefined ? describeStateChange(request, servedPlan?.state ?? null) : `${missingPath} is gone`;
  if (change !== null) {
    const remedy = 'Roll back to a build with the state of the adoption, or keep Idunn with idunn adopt UNIT --finish.';
    return refused(
      refusal('adopt-state-unclear', `The unit cannot take the state of ${target}: ${change}.`, { remedy }),
    );
  }

  if (dryRun) return ok({ keptIn: [] });
  const owners = servedPlan?.launch.identity?.users.map(({ uid }) => uid) ?? [];
  const returned = await drivers.hosts.local.adoption.giveBack({ id, root, stores, owners }, signal);
  return returned.ok ? ok({ keptIn: returned.value }) : returned;
}

/** Describes how the state differs from the one that was adopted. `null` if it does not. */
function describeStateChange(
  { root, stateSchema, stores }: RequestOf<'return'>,
  current: StateContract | null,
): string | null {
  if (current === null) return null;
  if (current.root !== root) return `it has moved from ${root} to ${current.root}`;
  if (current.schema !== stateSchema) return `its schema has changed from ${stateSchema} to ${current.schema}`;
  const added = outermost(current.stores).find(({ path }) => !stores.some((store) => store.path === path));
  return added === undefined ? null : `the store ${added.id} is new`;
}

/** Frees the address for the original systemd unit, because a target that is down still listens on it. */
export async function releaseRoute(
  { context, drivers }: AdoptionDeps,
  { target, route }: RequestOf<'release'>,
): Promise<Outcome<Record<string, never>>> {
  const servedPlan = await new BackupKeeper(context, drivers).servedPlan(target);
  for (const name of new Set([route ?? [], servedPlan?.route?.name ?? []].flat())) {
    const liveRoute = await drivers.hosts.local.route.read(name);
    // Leave a route that leads to another target.
    if (
      liveRoute.kind === 'seen' &&
      liveRoute.value.members.some((member) => !member.incarnation.startsWith(`${target}@`))
    )
      continue;
    const removed = await drivers.hosts.local.route.remove(name);
    if (!removed.ok) return removed;
  }
  return ok({});
}
