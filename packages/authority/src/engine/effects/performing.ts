import type { AnyPlan, Plan } from '@idunn/config';
import type { ReleaseProgress } from '@idunn/release';
import type { EffectKind } from '../../decisions/steps/effects.ts';
import { type FleetPorts, type MachinePorts } from '../../ports/engine-ports.ts';
import type { Library } from '../library.ts';

/** The context available to an effect. */
export interface Performing {
  readonly ports: FleetPorts;
  /** The ports of the target's machine. */
  readonly machine: MachinePorts;
  readonly library: Library;
  readonly target: string;
  readonly signal: AbortSignal;
  readonly progress: ReleaseProgress;
  readonly onInstall?: () => void;
  readonly takenPorts: (except: string | null) => readonly number[];
}

export async function planOf(
  { library }: Performing,
  { plan }: { readonly plan: Parameters<Library['plan']>[0] },
): Promise<Plan> {
  const found = await library.plan(plan);
  if (found === null) throw new Error(`the plan ${plan} is not recorded`);
  return found;
}

export async function anyPlanOf(...[{ library }, { plan }]: Parameters<typeof planOf>): Promise<AnyPlan> {
  const found = await library.anyPlan(plan);
  if (found === null) throw new Error(`the plan ${plan} is not recorded`);
  return found;
}

export const unfit = (effect: { readonly kind: EffectKind }): never => {
  throw new Error(`${effect.kind} has nothing to act on`);
};
