// Why a move cannot begin.
import { onDuty, servedSite } from '@idunn/authority';
import { isClusterBinding } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { MACHINE } from '../machine.ts';
import { notAttached } from '../machines/refusals.ts';
import type { ServiceMoveDeps } from './deps.ts';
import type { MoveMember, ServiceMoveRecord } from './record.ts';
import { shownName } from './view.ts';

type Obstacle = Outcome<never> | null;

export const notMovable = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('service-not-movable', reason, { remedy }));

export async function whyNotMovable(deps: ServiceMoveDeps, move: ServiceMoveRecord): Promise<Obstacle> {
  for (const member of move.members) {
    const why = await whyMemberStays(deps, move, member);
    if (why !== null) return why;
  }
  if (move.from === move.to && !move.isRecovery) return null;
  for (const machine of move.isRecovery ? [move.to] : [move.from, move.to]) {
    const linkState = deps.drivers.hosts.on(machine).link?.standing();
    if (linkState !== undefined && linkState.kind !== 'attached') return refused(notAttached(machine));
  }
  const frozen = await whyFrozen(deps, move.members);
  return frozen ?? (move.isRecovery ? null : (whyNoForwarding(move) ?? whyNeeded(deps, move)));
}

/** Whoever has asked for forwarding must not get an outage instead. */
export function whyNoForwarding(
  move: Pick<ServiceMoveRecord, 'needsForwarding' | 'unforwarded' | 'members'>,
): Obstacle {
  const { needsForwarding, unforwarded, members } = move;
  if (!needsForwarding || unforwarded === undefined || members.some(({ isForwarded }) => isForwarded)) return null;
  return notMovable(unforwarded.join(' '), 'To move anyway, leave out --forward-to.');
}

async function whyMemberStays(
  { context }: ServiceMoveDeps,
  move: ServiceMoveRecord,
  member: MoveMember,
): Promise<Obstacle> {
  const { target } = member;
  const binding = context.fleet.last.fleet.bindings.get(target)?.binding;
  if (binding?.region !== undefined)
    return notMovable(`${target} is in a region.`, 'Name a member of that region; idunn status lists them.');
  if (binding !== undefined && isClusterBinding(binding))
    return notMovable(`${target} runs in a cluster.`, 'Take it down, change its binding, and deploy it again.');
  const record = await readRecord(context.store, 'target', target);
  if (move.isRecovery) {
    if (member.hasData && !member.isServer && !(MACHINE in member.backups))
      return notMovable(`${target} keeps data, and no backup of it was given.`, `Name one, or remove ${target}.`);
    const isOff = context.machines.entry(record?.machine ?? '')?.removed?.destroyed === true;
    // A running server is no obstacle: an earlier attempt may have started it, and only its clients write to it.
    if (record === null || onDuty(record) === null || isOff || member.isServer || !member.hasData) return null;
    return notMovable(
      `${target} may still run, and have newer data than its backup.`,
      `Run idunn down ${target} first.`,
    );
  }

  if (record !== null && record.queue.length > 0)
    return notMovable(
      `Another command is at work on ${target}.`,
      `Try again when it has ended: idunn status ${target}.`,
    );
  if (record === null || record.stranded !== null || (record.admitted ?? servedSite(record)) === null)
    return notMovable(`${target} has no live version to move.`, `Run idunn up ${target} first.`);
  if (record.machine === move.from) return null;
  const reason = `${target} is on ${shownName(record.machine)}, and its app on ${shownName(move.from)}.`;
  return notMovable(reason, `Take part_of out of the binding of ${target}, and move each by itself.`);
}

/** Refuses to move a frozen app. The freeze would let it stop, and then keep it from starting (I8). */
export async function whyFrozen({ engine }: ServiceMoveDeps, members: readonly MoveMember[]): Promise<Obstacle> {
  for (const { target } of members) {
    const [freeze] = (await engine.target(target))?.freezes ?? [];
    if (freeze !== undefined) return notMovable(`${target} is frozen.`, `Clear the freeze first: ${freeze.clearedBy}`);
  }
  return null;
}

/** Refuses to move an app that another service needs. That service would go on calling the old address. */
async function whyNeeded(
  { context, engine }: ServiceMoveDeps,
  { service, members }: ServiceMoveRecord,
): Promise<Obstacle> {
  const isMoving = (target: string | null): boolean => members.some((member) => member.target === target);
  for (const { target, plan } of engine.serving().filter((serving) => !isMoving(serving.target))) {
    const needs = (await readServicePlan(context.store, plan))?.graph?.dependencies ?? [];
    const used = needs.find(({ provider, address }) => isMoving(provider) && address !== undefined);
    if (used === undefined) continue;
    const remedy = `To move it too, write part_of = "${service}" in its binding. Or take it down first.`;
    return notMovable(`${target} uses ${used.provider}, and would lose it.`, remedy);
  }
  return null;
}
