import type { AnyPlan, Plan } from '@idunn/config';
import type { ReleaseProgress } from '@idunn/release';
import type { EffectKind } from '../../decisions/steps/effects.ts';
import { type FleetPorts, type MachinePorts } from '../../ports/engine-ports.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { Library } from '../library.ts';

/** The context available to an effect. */
export interface Performing {
  readonly ports: FleetPorts;
  /** The ports of the target's machine. */
  readonly machine: MachinePorts;
  readonly library: Library;
  readonly target: string;
  /** The transaction that asked for the effect. Continuity's own effects have none. */
  readonly tx?: TransactionRecord | undefined;
  readonly signal: AbortSignal;
  readonly progress: ReleaseProgress;
  readonly onInstall?: () => void;
  readonly takenPorts: (except: string | null) => readonly number[];
}

export async function planOf(
  { library }: Performing,
  { plan }: { readonly plan: Parameters<Library['plan']>[0] },
): Promise<Plan> {
  const stored = await library.plan(plan);
  if (stored === null) throw new Error(`the plan ${plan} is not recorded`);
  return stored;
}

export async function anyPlanOf(...[{ library }, { plan }]: Parameters<typeof planOf>): Promise<AnyPlan> {
  const stored = await library.anyPlan(plan);
  if (stored === null) throw new Error(`the plan ${plan} is not recorded`);
  return stored;
}

/** The consents of the transaction's request, as a field of a driver's request. */
export function consentsIn({ tx }: Performing): { readonly accept?: readonly string[] } {
  const accept = tx !== undefined && 'accept' in tx.request ? tx.request.accept : undefined;
  return accept !== undefined && accept.length > 0 ? { accept } : {};
}

/** Throws for an effect that lacks the route, state or driver method that it needs. */
export const unfit = (effect: { readonly kind: EffectKind }): never => {
  throw new Error(`${effect.kind} has nothing to act on`);
};
