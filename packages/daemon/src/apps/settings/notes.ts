// Says what a change of settings will do, before it is saved. Pure.

import type { ChangeSettingsRequest } from '@idunn/client';
import { bytes, dateTimeOf, plural } from '@idunn/client/words';
import { type Binding, type Fleet, nextTime } from '@idunn/config';
import { machineReach } from '../../access/page/machine-reach.ts';
import { backupSettings, scheduledSettings } from '../../data/backups/settings.ts';
import { replicaNotes } from '../../projects/replicas.ts';
import { canaryNotes } from './canary.ts';
import { runtimeSettingsOf } from './runtime.ts';

export const branchName = (ref: string): string => ref.replace(/^refs\/heads\//, '');

export function pushNotes(binding: Binding): string[] {
  const { target, source } = binding;
  const grants = machineReach({ binding }).join(', ');
  if (source.poll === undefined) return [`A push no longer deploys ${target}.`];
  return [
    `Each new commit on ${branchName(source.ref)} deploys ${target}. Anyone who can push there can then deploy.`,
    ...(source.watch_paths ? ['Idunn skips a commit that changes none of the watch paths.'] : []),
    ...(grants === '' ? [] : [`Their code then has this access to the server: ${grants}.`]),
    'If the app runs and Idunn has never tried the branch’s newest commit, it deploys that one now.',
  ];
}

function watchPathNotes({ target, source, previews }: Binding): string[] {
  return [
    source.watch_paths === undefined
      ? `Idunn no longer skips a push to ${target} because of its files.`
      : `A push deploys ${target} only if it changes these paths, or its compose file or recipe.`,
    ...(source.poll === undefined && previews === undefined ? ['This has no effect until deploy on push is on.'] : []),
  ];
}

function previewNotes({ previews, route }: Binding): string[] {
  if (previews === undefined) return ['Idunn deletes all previews of this app, with their data.'];
  const { domain, branches, data, scrub, neutralise } = previews;
  const copy =
    scrub === false && neutralise.length === 0
      ? 'Every branch can read a copy of all the real data.'
      : 'A new preview starts with a scrubbed copy of the real data.';
  const protection = (previews.login ?? route?.login) ? 'login' : 'password';
  return [
    `Each preview gets its own address below ${domain}, with a ${protection}.`,
    branches.length === 0
      ? 'A branch gets one when you ask for it under Previews.'
      : `A branch that matches ${branches.join(' or ')} gets one at its next push.`,
    data === 'copy' ? copy : 'A new preview starts without any of the real data.',
  ];
}

function limitNotes(binding: Binding, limits: NonNullable<ChangeSettingsRequest['limits']>): string[] {
  const { target } = binding;
  const notes = limits.flatMap(({ container, memoryBytes, cpuMillis }) => [
    ...(memoryBytes ? [`If ${container ?? target} needs over ${bytes(memoryBytes)} of memory, it is killed.`] : []),
    ...(cpuMillis ? [`${container ?? target} gets at most ${plural(cpuMillis / 1_000, 'CPU core')}.`] : []),
  ]);
  return runtimeSettingsOf(binding).withUnlimited(notes);
}

function healthNotes(binding: Binding): string[] {
  const runtime = runtimeSettingsOf(binding);
  const path = runtime.healthPathOf(binding);
  if (path === undefined) return [runtime.defaultCheck];
  const hungMs = binding.continuity.failed_after_ms;
  return [
    `A version goes live only if ${path} answers with the status ${runtime.goodStatuses}.`,
    ...(hungMs ? [`If it fails for ${hungMs / 1_000} seconds later on, Idunn restarts the app.`] : []),
  ];
}

function backupNotes(binding: Binding, fleet: Fleet, nowMs: number): string[] {
  const { target } = binding;
  const { schedule, keep, isImplied } = scheduledSettings(backupSettings(target, binding), fleet, target);
  const nextMs = schedule && nextTime(schedule, nowMs);
  const whose = isImplied ? 'The schedule of the off-site backups applies. Its' : 'The schedule’s';
  return [
    nextMs === null
      ? 'Idunn takes no more scheduled backups.'
      : `${whose} next backup is at ${dateTimeOf(new Date(nextMs).toISOString())}.`,
    `The server keeps ${plural(keep, 'scheduled backup')}, and as many from deployments. Idunn deletes older ones.`,
  ];
}

/** The notes for each setting that the request changes. `binding` and `fleet` must already include the change. */
export function notesFor(request: ChangeSettingsRequest, binding: Binding, fleet: Fleet, nowMs: number): string[] {
  const { repository, deployOnPush, previews, limits, replicas, canary, healthPath, backups, compress } = request;
  const compression = compress
    ? 'Browsers get pages, scripts and other text compressed.'
    : 'Browsers get each response as the app sends it.';
  return [
    ...(deployOnPush !== undefined || (repository && binding.source.poll) ? pushNotes(binding) : []),
    ...(request.watchPaths === undefined ? [] : watchPathNotes(binding)),
    ...(previews === undefined ? [] : previewNotes(binding)),
    ...(limits === undefined ? [] : limitNotes(binding, limits)),
    ...replicaNotes(replicas ?? {}),
    ...(canary === undefined ? [] : canaryNotes(binding.target, canary)),
    ...(healthPath === undefined ? [] : healthNotes(binding)),
    ...(backups === undefined ? [] : backupNotes(binding, fleet, nowMs)),
    ...(compress === undefined ? [] : [compression]),
  ];
}
