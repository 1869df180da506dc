// A session of the page gets no shell that is root on the machine, or that uses a grant of the command line.
// It does get the user of a daemon that is not root, because an admin can already deploy any code as that user.

import type { Plan } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { machineReach } from '../../access/page/machine-reach.ts';

/** `plan` is the live one, because a container keeps a grant that the binding has lost since. */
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
