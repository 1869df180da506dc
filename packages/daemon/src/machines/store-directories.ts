import { join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import type { RemotePorts } from '@idunn/machine';
import { type AnyPlan, isStaticPlan } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import { servedLast } from '../verify/dossier.ts';
import { sshAddressOf } from './ssh-address.ts';

/**
 * Creates a new service's `files` stores on a machine that was added by ssh, as `init` does on the daemon's own.
 * The deployment makes a mounted store, with its files.
 */
export async function createStoreDirectories(
  context: DaemonContext,
  { setup }: Pick<RemotePorts, 'setup'>,
  plan: AnyPlan,
): Promise<Outcome<unknown>> {
  if (setup === undefined || isStaticPlan(plan) || plan.state === null) return ok(null);
  const { target, machine, state, launch } = plan;
  if ((await sshAddressOf(context, machine)) === null || (await servedLast(context.store, target))) return ok(null);
  if (launch.program.kind === 'image') return ok(null);
  const mounted = launch.writable?.mounts.map(({ store }) => store) ?? [];
  const plain = state.stores.filter(({ kind, id }) => kind === 'files' && !mounted.includes(id));
  const inside = plain.map(({ path }) => join(state.root, path));
  return setup.createRoot(target, state.root, inside);
}
