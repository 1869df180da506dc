// Asks a machine's owner once for the missing grants. They are applied over this user's own ssh, so that no daemon can
// grant anything to itself.
import { type Answer, answered, declined, type MissingGrants, type UnpreparedMachine } from '@idunn/client';
import { useradd } from '@idunn/init';
import { packagesFor } from '@idunn/install/agent';
import { shellLine } from '@idunn/install/shell';
import type { Environment } from '../edge/environment.ts';
import { dialogueOf, stopped } from '../project/questions.ts';
import { hostOf } from '../remote/host.ts';
import { table } from '../render/table.ts';
import { destinationAt, runForJson } from '../server/further.ts';

/** Matches the refusal codes which mean that ssh failed before it ran anything on the machine. */
const NO_LOGIN = /^(?:ssh-missing|host-(?:unreachable|login-refused|key-untrusted|sudo-refused))$/;

const allowArguments = ({ targets, powers, programs, places, grants, users }: MissingGrants): string[] => [
  ...(targets.length === 0 ? [] : [`targets=${targets.join(',')}`]),
  ...(powers.length === 0 ? [] : [`powers=${powers.join(',')}`]),
  ...programs.map((program) => `programs=${program}`),
  ...places.map((place) => `places=${place}`),
  ...grants.map(({ target, grant }) => `grants.${target}=${grant}`),
  ...users.map(({ name, group }) => `users=${name}:${group}`),
];

function grantRows(missing: MissingGrants): string[][] {
  const rows = {
    'run the services': missing.targets,
    'use the powers': missing.powers,
    'start the programs': missing.programs,
    'use the paths': missing.places,
    'give containers': missing.grants.map(({ target, grant }) => `${grant} (${target})`),
    'add the users': missing.users.map(({ name, group }) => (name === group ? name : `${name} (group ${group})`)),
    'install, if missing': packagesFor(missing),
  };
  return Object.entries(rows).flatMap(([what, items]) => (items.length === 0 ? [] : [[what, items.join(', ')]]));
}

/** The shell commands with which the owner gives the grants, for an agent that was installed by hand. */
function manualCommands({ command, missing }: UnpreparedMachine): string {
  const words = allowArguments({ ...missing, users: [] });
  const users = missing.users.map(({ name, group }) => shellLine(useradd(name, group)));
  return [...users, ...(words.length === 0 ? [] : [`${command} --allow ${shellLine(words)}`])].join('; ');
}

export async function askAndGrant(
  environment: Environment,
  machine: UnpreparedMachine,
  options: { readonly yes?: true; readonly json?: boolean },
): Promise<Answer<null>> {
  const { name, ssh, publicKey, missing } = machine;
  const [host, rows, dialogue] = [hostOf(ssh ?? ''), grantRows(missing), dialogueOf(environment, options)];
  const reason = `Idunn needs your permission on ${name} to ${rows.map((row) => row.join(' ')).join('; ')}.`;
  if (host === null)
    return declined('agent-not-granted', reason, `Run this on ${name}, and repeat: ${manualCommands(machine)}`);
  if (dialogue === null) return declined('agent-not-granted', reason, 'Run this on a terminal, or add --yes.');
  dialogue.say(`On ${name} (${host.url}), Idunn needs to:`, ...table(rows).map((line) => `  ${line.trimEnd()}`));
  const agreed = await dialogue.confirm('Allow that?', true);
  if (!agreed.ok) return agreed;
  if (!agreed.value) return stopped();

  const words = ['machine', 'allow', ...allowArguments(missing)];
  const granted = await runForJson(environment, destinationAt(environment, host), [
    ...words,
    `--agent-key=${publicKey}`,
  ]);
  if (granted.ok) return answered(null);
  if (!NO_LOGIN.test(granted.refusal.code)) return granted;
  const remedy = `Run this where ssh reaches ${name}. Or first run as root there: ${shellLine(['idunn', ...words])}`;
  return { ok: false, refusal: { ...granted.refusal, remedy } };
}
