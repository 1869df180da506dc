import { type Outcome, ok } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { EffectOf } from '../../decisions/steps/effects.ts';
import { isFurther } from '../../model/replica-name.ts';
import type { FleetPorts, MachinePorts } from '../../ports/engine-ports.ts';
import { INCIDENT_KINDS } from '../../records/incident.ts';
import { type KindName, keyOf, RECORD_KINDS, type RecordOf } from '../../records/kinds.ts';
import { servesAnother } from '../effects/empty-route.ts';
import { deleteRecords, recordsOf } from './target-records.ts';

interface Erasing {
  readonly ports: FleetPorts;
  readonly machine: MachinePorts;
  readonly target: string;
}

/**
 * The kinds of records that are not erased here. The removal's last write deletes the target's own record. Incidents
 * and stops are deleted when their trackers see them end. Receipts stay, so that a command of the removed target is
 * never run a second time (I12).
 */
const KEPT_KINDS: ReadonlySet<string> = new Set<KindName>([
  'target',
  ...INCIDENT_KINDS,
  'stop',
  'operation',
  'receipts',
  'receipt-rings',
]);
const ERASED = ok('erased' as const);

/** Deletes one part of a target that is down. The records locate every other part, so they are deleted last. */
export async function erase(
  context: Erasing,
  { part, transaction, by }: EffectOf<'erase'>,
): Promise<Outcome<'erased'>> {
  const { ports, machine, target } = context;
  switch (part) {
    case 'route':
      return eraseRoutes(context);
    case 'observer':
      return eraseObserved(context);
    case 'state':
      return machine.removal?.removeState(target) ?? ERASED;
    case 'files':
      return machine.removal?.removeFiles(target, by) ?? ERASED;
    case 'records':
      for (const kind of RECORD_KINDS.filter((one) => !KEPT_KINDS.has(one.kind))) {
        // Activation records map logs to their replica, so they are deleted only with the whole target.
        if (kind.kind === 'activation' && isFurther(target)) continue;
        const keys = (await recordsOf(ports.store, kind, target)).map(({ key }) => key);
        const others = keys.filter((key) => key.kind !== 'transaction' || key.id !== transaction);
        await deleteRecords(ports.store, others);
      }
      return ERASED;
  }
}

/**
 * Removes the target's route on every machine that it has used, because a move leaves an empty route behind. Machines
 * that were removed from the fleet cannot be reached, and are skipped.
 */
async function eraseRoutes({ ports, target }: Erasing): Promise<Outcome<'erased'>> {
  const records = await recordsOf(ports.store, keyOf('plan', ''), target);
  const plans = records.map(({ value }) => (value as unknown as RecordOf<'plan'>).plan);
  const routes = plans.flatMap(({ machine, route }) => (route === null ? [] : [{ machine, name: route.name }]));
  for (const { machine, name } of new Map(routes.map((one) => [`${one.machine} ${one.name}`, one])).values()) {
    const { route, link } = ports.on(machine);
    if (link?.standing().kind === 'removed' || (await servesAnother(route, target, name))) continue;
    const removed = await route.remove(name);
    if (!removed.ok) return removed;
  }
  return ERASED;
}

/** Withdraws every incarnation, because the observer may have been unreachable when one of them ended. */
async function eraseObserved({ ports, target }: Erasing): Promise<Outcome<'erased'>> {
  const observer = ports.observerFor(target);
  const incarnations = await recordsOf(ports.store, keyOf('incarnation', ''), target);
  for (const { key } of incarnations) {
    if (observer.read(key.id as IncarnationKey).kind === 'absent') continue;
    const withdrawn = await observer.withdraw(key.id as IncarnationKey);
    if (!withdrawn.ok) return withdrawn;
  }
  const forgotten = incarnations.length === 0 || isFurther(target) ? undefined : await observer.forget?.(target);
  return forgotten?.ok === false ? forgotten : ERASED;
}
