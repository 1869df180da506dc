// Puts a running service into the region, together with the services that it is tied to.
import { keyOf, type Requester } from '@idunn/authority';
import type { RegionServiceAdded } from '@idunn/client';
import { type BindingDocument, boundGrants, pinnedRef, sharedNetworksIn } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import { deploy, parseEdited } from '../../apps/domains/apply.ts';
import { type DomainDeps, readBound, readLive } from '../../apps/domains/list.ts';
import { admittedNodes } from '../../deploy/graph/admitted.ts';
import { MACHINE } from '../machine.ts';
import { tiedTo, withRegion } from './entry.ts';

interface Entrant {
  readonly target: string;
  readonly bound: BindingDocument;
  /** The live commit, if that still runs outside the region. */
  readonly ref: string | null;
  readonly generation: number;
}

/**
 * Writes `[region]` into the bindings, and begins the next deployment that is needed. The caller repeats the request
 * until there is none. If one of the services cannot be planned, the bindings get their old text back.
 */
export async function addToRegion(
  deps: DomainDeps,
  service: string,
  by: Requester,
): Promise<Outcome<RegionServiceAdded>> {
  const entrants = await entrantsWith(deps, service);
  if (!entrants.ok) return entrants;
  const node = entrants.value.map(({ bound }) => bound.binding.node).find((one) => one !== MACHINE);
  if (node !== undefined) {
    const reason = `${service}, or a service that it is tied to, runs on ${node}, which is no member of the region.`;
    return refused(refusal('service-elsewhere', reason, { remedy: 'Name a member: idunn move SERVICE MACHINE' }));
  }
  const notes: string[] = [];
  await using undo = new AsyncDisposableStack();
  undo.defer(async () => void (await deps.context.fleet.read()));
  // The operator may have written `[region]` for one of its settings. Such a binding still needs the other changes.
  for (const { bound } of entrants.value.filter((one) => one.bound.binding.region === undefined || one.ref !== null)) {
    const edit = withRegion(bound);
    if (edit.notes.length === 0) continue;
    const edited = parseEdited(deps, bound, edit.text);
    if (!edited.ok) return edited;
    const written = await rewriteBinding(bound, edit.text);
    if (!written.ok) return written;
    undo.defer(async () => void (await rewriteBinding(edited.value, bound.document.text)));
    notes.push(...edit.notes);
  }
  await deps.context.fleet.read();
  const deployment = await deployNext(deps, entrants.value, by);
  if (!deployment.ok) {
    const reason = `${service} cannot enter the region, so its binding stays as it was. ${deployment.refusal.reason}`;
    return refused({ ...deployment.refusal, reason });
  }
  undo.move();
  if (notes.length > 0 && deps.context.fleet.last.fleet.offsite !== undefined) {
    notes.push(`warning: only the machine that runs ${service} backs it up off-site. Run idunn offsite init on each.`);
  }
  return ok({ schema: 'idunn.region-service-added/v1', notes, deployment: deployment.value });
}

async function entrantsWith(deps: DomainDeps, service: string): Promise<Outcome<readonly Entrant[]>> {
  const { store, fleet } = deps.context;
  const bindings = [...(await fleet.read()).fleet.bindings.values()].map(({ binding }) => binding);
  const entrants: Entrant[] = [];
  const networksOf = (target: string) => sharedNetworksIn(boundGrants(bindings.find((one) => one.target === target)));
  for (const target of tiedTo(service, bindings, await admittedNodes(store), networksOf)) {
    const generation = (await store.get(keyOf('desired', target)))?.generation ?? 0;
    const { plan, atWork } = await readLive(deps, target);
    if (plan === undefined && target === service) {
      const remedy =
        'See idunn status for the services. To enter the region, one must run on the machine that you ask.';
      return refused(refusal('service-unclaimed', `Neither the region nor this machine runs ${service}.`, { remedy }));
    }
    const bound = await readBound(deps, target);
    if (!bound.ok) return bound;
    const ref = plan === undefined || plan.region !== undefined ? null : pinnedRef(plan);
    if (ref !== null && atWork !== undefined) {
      return refused(refusal('deployment-under-way', `${atWork} of ${target} is still running; nothing was changed.`));
    }
    entrants.push({ target, bound: bound.value, ref, generation });
  }
  return ok(entrants);
}

async function deployNext(
  deps: DomainDeps,
  entrants: readonly Entrant[],
  by: Requester,
): Promise<Outcome<RegionServiceAdded['deployment']>> {
  const [first, ...later] = entrants.flatMap(({ ref, ...one }) => (ref === null ? [] : { ...one, ref }));
  if (first === undefined) return ok(null);
  for (const { target, ref } of later) {
    const planned = await deps.parts.plan(target, ref, deps.signal);
    if (!planned.ok) return planned;
  }
  const { target, ref, generation } = first;
  const begun = await deploy(deps, { target, ref, ...by }, generation);
  return begun.ok ? ok(begun.value && { ...begun.value, target }) : begun;
}
