// A protection that somebody writes into production's binding by hand shows only when it is deployed.
import type { EngineEvent } from '@idunn/authority';
import type { AnyPlan } from '@idunn/config';
import type { ApiParts } from '../../access/api/deps.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import { recordedPlan } from '../removal/records.ts';

/** The longest that the planning of a service's stagings may take. */
const PLAN_MS = 300_000;

/** Returns a listener to the engine, which lets the stagings follow the deployments of their production. */
export function watchProtection({ store, fleet, log }: DaemonContext, api: () => ApiParts) {
  /** By transaction. The records do not keep a release that differs from the next only in its protection. */
  const servedBefore = new Map<string, Promise<AnyPlan | null>>();
  const hasStaging = (target: string): boolean =>
    [...fleet.last.fleet.bindings.values()].some(({ binding }) => binding.staging_of === target);

  async function follow(target: string, transaction: string, old: AnyPlan | null): Promise<void> {
    const [live, request] = [await recordedPlan(store, target), await readRecord(store, 'transaction', transaction)];
    if (old === null || live === null || request === null) return;
    const { followProtection } = await import('./protection.ts');
    const deps = { ...api().domains, parts: api(), signal: AbortSignal.timeout(PLAN_MS) };
    const notes = await followProtection(deps, old, live, { actor: request.actor, tenant: request.tenant });
    if (notes.length > 0) log.info({ target, notes }, 'its protection has changed');
  }

  return (event: EngineEvent): void => {
    if (event.event === 'queued' && hasStaging(event.target)) {
      const reading = recordedPlan(store, event.target).catch(() => null);
      servedBefore.set(event.transaction, reading);
    }
    if (event.event !== 'outcome') return;
    const { target, transaction, outcome } = event;
    const before = servedBefore.get(transaction);
    servedBefore.delete(transaction);
    if (outcome !== 'admitted') return;
    before
      ?.then((old) => follow(target, transaction, old))
      .catch((err: unknown) => log.warn({ target, err }, 'its stagings may lack its protection'));
  };
}
