// Rewrites the bindings of a moving app and its parts, so that they name the new machine.

import { readFile } from 'node:fs/promises';
import { type BindingDocument, type Fleet, fleetWith, parseBinding, refusedFaults } from '@idunn/config';
import { withSetting, withTopLevel } from '@idunn/config/toml';
import { type Outcome, ok } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import { backupSettings, scheduledSettings } from '../../data/backups/settings.ts';
import type { MoveWork } from './deps.ts';
import type { MoveMember } from './record.ts';

type Edit = Readonly<{ before: BindingDocument; after: BindingDocument }>;

/**
 * The backup schedule that a move must write into the binding. The default from `[offsite]` applies only on the
 * daemon's machine. A database server has its own schedule on any machine.
 */
export function scheduleToKeep(fleet: Fleet, target: string): Pick<MoveMember, 'schedule'> {
  const binding = fleet.bindings.get(target)?.binding;
  const { schedule, keep, isImplied } = scheduledSettings(backupSettings(target, binding), fleet, target);
  if (!isImplied || schedule === null || binding?.source.server !== undefined) return {};
  return { schedule: { cron: schedule.cron, timeZone: schedule.timeZone, keep } };
}

function withSchedule(text: string, schedule: MoveMember['schedule']): string {
  if (schedule === undefined) return text;
  const settings = { backup_schedule: schedule.cron, backup_time_zone: schedule.timeZone, backup_keep: schedule.keep };
  return Object.entries(settings).reduce((all, [key, is]) => withSetting(all, 'state', key, JSON.stringify(is)), text);
}

/** Reads the files themselves, because the fleet may reject some of an app's bindings while only others are changed. */
async function editsFor(members: readonly MoveMember[], machine: string): Promise<Outcome<Edit[]>> {
  const edits: Edit[] = [];
  for (const { bindingFile, schedule } of members) {
    const text = (await readFile(bindingFile, 'utf8')).replaceAll('\r\n', '\n');
    const before = parseBinding(text, bindingFile);
    if (!before.ok) return before;
    if (before.value.binding.node === machine) continue;
    // Remove `take_over`. An arrival looks like a first deployment, and would take over the old project's data again.
    const placed = withSetting(withTopLevel(text, 'node', JSON.stringify(machine)), 'compose', 'take_over', null);
    const after = parseBinding(withSchedule(placed, schedule), bindingFile);
    if (!after.ok) return after;
    edits.push({ before: before.value, after: after.value });
  }
  return ok(edits);
}

/** The fleet as it will be after `bind`. */
export async function fleetAfter(
  fleet: Fleet,
  members: readonly MoveMember[],
  machine: string,
): Promise<Outcome<Fleet>> {
  const edits = await editsFor(members, machine);
  if (!edits.ok) return edits;
  const next = fleetWith(
    fleet,
    edits.value.map(({ after }) => after),
  );
  return next.faults.length === 0 ? ok(next.fleet) : refusedFaults(next.faults);
}

/** Names the step's machine in the binding of each member. */
export async function bind({ context, move, step }: MoveWork): Promise<Outcome<object>> {
  const edits = await editsFor(move.members, step.machine);
  if (!edits.ok) return edits;
  for (const { before, after } of edits.value) {
    const written = await rewriteBinding(before, after.document.text);
    if (!written.ok) return written;
  }
  await context.fleet.read();
  return ok({});
}
