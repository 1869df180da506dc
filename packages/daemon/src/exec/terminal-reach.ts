// A session of the page gets no shell that is root on the machine, or that uses a grant of the command line.
// It does get the user of a daemon that is not root, because an admin can already deploy any code as that user.
import { type Refusal, refusal } from '@idunn/kernel';
import { containerOf, type Plan, projectOf } from '@idunn/release';
import { reachesMachine } from '../project-binding/machine-grants.ts';

/** `plan` is the live one, because a container keeps a grant that the binding has lost since. */
export async function whyNoTerminal(
  { target, launch }: Pick<Plan, 'target' | 'launch'>,
  container: string | undefined,
  runsAsRoot: () => Promise<boolean>,
): Promise<Refusal | null> {
  const command = `Run \`idunn exec ${target}${container === undefined ? '' : ` ${container}`}\` on your computer.`;
  const { mounts = [], devices = [] } = containerOf(launch) ?? {};
  const grants = projectOf(launch)?.grants.filter(reachesMachine) ?? [
    ...mounts.map(({ source }) => source),
    ...devices,
  ];
  if (grants.length > 0) {
    const reason = `No terminal can open in ${target}, whose containers reach the server: ${grants.join(', ')}.`;
    return refusal('role-insufficient', reason, { remedy: command });
  }
  if (launch.program.kind === 'image' || !(await runsAsRoot())) return null;
  const reason = `No terminal can open in ${target}, because it runs as root on the server.`;
  return refusal('role-insufficient', reason, { remedy: `${command} Or give the service a user of its own.` });
}
