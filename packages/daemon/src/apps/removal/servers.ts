import { type Plan, serverStoreOf } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { backupOfServer } from '../../core/fleet/apps.ts';
import type { FleetReading } from '../../core/fleet/fleet-source.ts';

/** Why a database server cannot be removed; `null` if it can. `planOf` is `null` for a service that was removed. */
export async function whyServerStays(
  { fleet: { bindings }, targets }: Pick<FleetReading, 'fleet' | 'targets'>,
  planOf: (target: string) => Promise<Pick<Plan, 'state'> | null>,
  { target, deleteState }: { readonly target: string; readonly deleteState: boolean },
): Promise<Refusal | null> {
  const server = bindings.get(target)?.binding;
  if (backupOfServer(server) !== 'store') return null;
  for (const user of targets) {
    const [binding, plan] = [bindings.get(user)?.binding, await planOf(user)];
    // Check the recorded plan too, because it still names the store when the binding has a fault.
    const secret = serverStoreOf(plan?.state)?.secret;
    const isRecorded = secret !== undefined && 'storedFor' in secret && secret.storedFor === target;
    if (!isRecorded && !Object.values(binding?.secret ?? {}).some((table) => table.server === target)) continue;
    // Even a service that is down has its data there, and needs the password that a removal deletes.
    if (plan !== null) {
      const remedy = `Remove ${user} first. For an app with all its parts: idunn remove APP --with-parts.`;
      return refusal('provider-in-use', `${target} holds the database of ${user}.`, { remedy });
    }
    // This user belongs to another app. Whoever removed that app was told that its data stays, so do not delete it.
    if (deleteState && server?.part_of !== undefined && server.part_of !== (binding?.part_of ?? user)) {
      const remedy = `Leave out --delete-state. If that data may go too, delete the binding of ${user} first.`;
      return refusal('provider-in-use', `${target} may still hold the database of ${user}.`, { remedy });
    }
  }
  return null;
}
