// Decides whether the dashboard may open a terminal in an app. It gets no shell that is root on the machine, or that
// uses a grant which only the command line can give. A shell as the user of a non-root daemon is allowed, because an
// admin can already deploy any code as that user.

import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { machineReach } from '../../access/page/machine-reach.ts';

/**
 * Why the dashboard may not open a terminal, or `null`. Pass the live plan, because a running container keeps a grant
 * even after the binding has lost it.
 */
export async function whyNoTerminal(
  { target, launch }: Pick<Plan, 'target' | 'launch'>,
  container: string | undefined,
  runsAsRoot: () => Promise<boolean>,
): Promise<Refusal | null> {
  const command = `Run \`idunn exec ${target}${container === undefined ? '' : ` ${container}`}\` on your computer.`;
  const isRoot = launch.program.kind !== 'image' && (await runsAsRoot());
  const reach = machineReach({ launch, isRoot });
  if (reach.length === 0) return null;
  const why = isRoot ? 'runs as root on the server' : `has access to the server: ${reach.join(', ')}`;
  const remedy = isRoot ? `${command} Or give the service a user of its own.` : command;
  return refusal('role-insufficient', `No terminal can open in ${target}, because it ${why}.`, { remedy });
}
