import type { StateContract } from '@idunn/config';
import { type Evidence, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isOwnClaim } from '../../decisions/checks/claim.ts';
import { agreedPosition } from '../../decisions/checks/rows.ts';
import type { EffectOf, EffectResult } from '../../decisions/steps/effects.ts';
import { loginState } from '../../model/replica-plan.ts';
import type { LeasePort, LeaseRows } from '../../ports/lease-port.ts';
import { consentsIn, type Performing, planOf, unfit } from './performing.ts';

/** How long a process may take to read the nonce back. */
const ECHO_MS = 1_000;

/** Performs the effects that use the lease connection. */
export async function performChannel(
  context: Performing,
  effect:
    | EffectOf<'open-channel'>
    | EffectOf<'echo'>
    | EffectOf<'relinquish'>
    | EffectOf<'withdraw'>
    | EffectOf<'grant'>,
): Promise<Outcome<unknown>> {
  const { channel } = context.machine;
  switch (effect.kind) {
    case 'open-channel':
      return channel.open(effect.handle);
    case 'echo': {
      const stores = (await planOf(context, effect)).state?.stores ?? [];
      const echoed = await channel.echo(effect.activation, effect.nonce, ECHO_MS);
      const storesWithRow = stores.filter(({ kind }) => kind === 'sqlite');
      return ok(echoed.kind === 'seen' && storesWithRow.every(({ id }) => echoed.value[id] === effect.nonce));
    }
    case 'relinquish': {
      const { requestId, epoch, termMs, withinMs } = effect;
      return ok(await channel.relinquish(effect.activation, { requestId, epoch, termMs }, withinMs));
    }
    case 'withdraw':
      await channel.withdraw(effect.activation, effect.requestId);
      return ok('withdrawn');
    case 'grant':
      return channel.grant(effect.grant.activation, effect.grant);
  }
}

/** Performs the effects that use the lease driver. */
export async function lease(
  context: Performing,
  effect:
    | EffectOf<'prepare-lease'>
    | EffectOf<'adopt-lease'>
    | EffectOf<'write-claim'>
    | EffectOf<'write-nonce'>
    | EffectOf<'swap'>,
): Promise<Outcome<unknown>> {
  const { state } = await planOf(context, effect);
  if (state === null) return unfit(effect);
  const port = context.machine.lease;
  switch (effect.kind) {
    case 'prepare-lease':
      return port.prepare(state);
    case 'adopt-lease':
      return (
        port.adopt?.({ ...state, schema: effect.schema ?? state.schema }, effect.epoch) ??
        refused(refusal('lease-row-unreadable', 'The lease driver cannot take over the state of another machine.'))
      );
    case 'write-claim':
      return port.writeClaim(state, effect.claim, effect.over);
    case 'write-nonce':
      return port.writeNonce(state, effect.nonce);
    case 'swap': {
      const { from, to } = effect.move;
      const { release, stateSchema, deadlineMs, overlap } = effect;
      return ok(
        await port.swap(state, { from, to: { ...to, release, stateSchema }, deadlineMs, ...(overlap && { overlap }) }),
      );
    }
  }
}

/**
 * Opens a database role only in a state that this target owns. A new owner writes its claim before it moves the lease
 * row, and this function reads the row before the claim. So a race has three safe ends: the new claim is seen here, the
 * driver refuses the old epoch, or the new owner's lease move locks the role.
 */
export async function openRole(context: Performing, effect: EffectOf<'open-role'>): Promise<Outcome<unknown>> {
  const plan = await planOf(context, effect);
  const state = loginState(plan);
  const port = context.machine.lease;
  if (state === null || port.openRole === undefined) return unfit(effect);

  const notYet = (because: string): Outcome<never> => refused(refusal('evidence-unknown', because));
  const rows = await port.read(state);
  const row = agreedPosition(rows);
  if (row === null) return notYet(`The lease cannot be read: ${whyNot(rows)}`);
  const claim = await port.readClaim(state);
  if (claim.kind === 'unknown') return notYet(`The owner claim cannot be read: ${claim.because}`);
  if (claim.kind === 'seen' && !isOwnClaim(plan, claim.value)) {
    const { fleet, target } = claim.value;
    return refused(refusal('foreign-claim', `The database of ${plan.target} belongs to ${fleet}/${target}.`));
  }

  const opened = await port.openRole(state, effect.activation, row.epoch);
  // A restart of the first replica may move the lease at any time, so an unexpected row only causes a retry.
  return !opened.ok && opened.refusal.code === 'lease-row-unexpected' ? notYet(opened.refusal.reason) : opened;
}

/** Syncs the lease row to disk and then reads it. Reads the route independently, in parallel (I3). */
export async function confirm(
  context: Performing,
  effect: EffectOf<'confirm'>,
): Promise<Outcome<EffectResult<'confirm'>>> {
  const { state, route, launch } = await planOf(context, effect);
  const { target, machine } = context;
  const { searches: release, activation } = effect;
  // Search for stray databases first, so that the readings below are fresh.
  const search = release && { target, release, launch, ...consentsIn(context) };
  const strays = search && (await machine.workload.strayDatabases?.(search, activation));
  const warnings = strays ?? (await machine.workload.startWarnings?.(activation));
  const router = machine.route;
  const [rows, served, report] = await Promise.all([
    state === null ? ok(null) : durableRows(context.machine.lease, state),
    route === null ? null : router.read(route.name),
    route === null ? null : router.switchReport(route.name, effect.heldWithinMs),
  ]);
  if (!rows.ok) return rows;
  if (served !== null && served.kind !== 'seen') return refused(refusal('route-unreadable', whyNot(served)));
  const confirmation = {
    rows: rows.value,
    route: served?.value ?? null,
    report: report?.kind === 'seen' ? report.value : null,
  };
  return ok(warnings === undefined || warnings.length === 0 ? confirmation : { ...confirmation, warnings });
}

async function durableRows(port: LeasePort, state: StateContract): Promise<Outcome<LeaseRows>> {
  const durable = await port.sync(state);
  if (!durable.ok) return durable;
  const read = await port.read(state);
  return read.kind === 'seen' ? ok(read.value) : refused(refusal('lease-row-unreadable', whyNot(read)));
}

const whyNot = (evidence: Evidence<unknown>): string =>
  evidence.kind === 'unknown' ? evidence.because : 'it is absent';
