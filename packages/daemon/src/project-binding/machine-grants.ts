// Whoever chooses a project's file or variables decides which program uses its grants. The page may not (I11).
import { type Refusal, refusal } from '@idunn/kernel';
import { type Binding, pinnedRef } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import { admittedDossier } from '../verify/dossier.ts';
import { hasNoRepository } from './stage.ts';

/** All grants but root and ports. */
export const reachesMachine = (grant: string): boolean => grant !== 'root' && !grant.startsWith('port:');

export const machineGrantsOf = ({ compose }: Binding): readonly string[] =>
  compose?.grants.filter(reachesMachine) ?? [];

/** Why a session may not put data into a service, or get a login to it. `null` if it may. */
export async function whyReachesMachine(
  { fleet }: Pick<DaemonContext, 'fleet'>,
  target: string,
  remedy: string,
): Promise<Refusal | null> {
  const read = await fleet.readFor(target);
  if (!read.ok) return read.refusal;
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  if (binding !== undefined && machineGrantsOf(binding).length === 0) return null;
  return refusal('role-insufficient', `The page cannot do this, because ${target} may reach the machine.`, { remedy });
}

/** The page may have stored other versions before the grant was given, so it deploys only the live one again. */
export async function whyNotFromPage(
  { fleet, store }: Pick<DaemonContext, 'fleet' | 'store'>,
  { target, ref }: { readonly target: string; readonly ref?: string | null | undefined },
): Promise<Refusal | null> {
  await fleet.readFor(target);
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  if (binding === undefined || !hasNoRepository(binding) || machineGrantsOf(binding).length === 0) return null;
  const live = (await admittedDossier(store, target))?.plan;
  if (live !== undefined && pinnedRef(live) === ref) return null;
  const reason = `The page cannot deploy another version of ${target}, as it reaches the machine.`;
  return refusal('role-insufficient', reason, { remedy: `Run idunn up ${target}` });
}
