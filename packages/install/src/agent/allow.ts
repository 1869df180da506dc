// Installs the packages, creates the users and writes the grants that the owner of an agent's machine has agreed to.
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { type Answer, answered } from '@idunn/client';
import { ACCOUNT_NAME, createAccount, wantedAccounts } from '../setup/accounts.ts';
import { lookAtDocker, planDocker } from '../setup/docker.ts';
import { existingAccounts } from '../setup/look.ts';
import type { SetupChange } from '../setup/model.ts';
import { APT_INSTALL } from '../system/apt.ts';
import { decline } from '../system/decline.ts';
import { runSystemProgram } from '../system/system-program.ts';
import { agentCommand } from './install.ts';
import { needsDocker, packagesOfProgram } from './packages.ts';

const valuesOf = (words: readonly string[], key: string): string[] =>
  words.flatMap((word) => (word.startsWith(`${key}=`) ? word.slice(key.length + 1) : []));

async function userChanges(pairs: readonly string[]): Promise<Answer<readonly SetupChange[]>> {
  const wrong = pairs.find((pair) => !pair.split(':').every((name) => ACCOUNT_NAME.test(name)));
  if (wrong !== undefined) {
    return decline('request-invalid', `${wrong} is no name of a user.`, { remedy: 'Write users=NAME:GROUP.' });
  }
  const named = pairs.map((pair) => {
    const [name = '', group = null] = pair.split(':');
    return { name, group, purpose: 'runs a service', state: null };
  });
  const wanted = [...wantedAccounts([]), ...named];
  const existing = await existingAccounts(wanted.map(({ name }) => name));
  return answered(wanted.filter(({ name }) => !existing.has(name)).map(createAccount));
}

async function dockerChanges(powers: readonly string[]): Promise<Answer<readonly SetupChange[]>> {
  const offer = needsDocker(powers) ? planDocker(await lookAtDocker()) : null;
  if (offer?.kind === 'install') return answered([offer.change]);
  // Only Compose projects are refused here. A single container also runs on Podman or without Docker's plugins, and
  // planning checks that.
  if (offer?.kind !== 'by-hand' || !powers.includes('compose')) return answered([]);
  return decline('setup-failed', `${hostname()} lacks ${offer.parts}`, { remedy: offer.advice });
}

function packageChanges(programs: readonly string[]): readonly SetupChange[] {
  const packages = [...new Set(programs.flatMap(packagesOfProgram))];
  if (packages.length === 0 || !existsSync('/usr/bin/apt-get')) return [];
  // Ask dpkg instead of looking for the program, because a server often has python3 without python3-venv.
  const script = `packages=$1; dpkg -s $packages > /dev/null 2>&1 || { ${APT_INSTALL}; }`;
  const argv = ['sh', '-c', script, 'sh', packages.join(' ')] as const;
  return [{ what: `install ${packages.join(', ')}`, actions: [{ kind: 'run', argv }] }];
}

/**
 * Takes the words of the agent's `--allow`, and `users=NAME:GROUP`. It writes agent.toml last, so after an interruption
 * the daemon still finds the same things missing.
 */
export async function allowOnMachine(words: readonly string[], say: (line: string) => void): Promise<Answer<unknown>> {
  const programs = valuesOf(words, 'programs');
  const users = await userChanges(valuesOf(words, 'users'));
  if (!users.ok) return users;
  const docker = await dockerChanges(valuesOf(words, 'powers').flatMap((list) => list.split(',')));
  if (!docker.ok) return docker;
  const installs = [...packageChanges(programs), ...docker.value];
  if (installs.length > 0) say(`Running the package manager, to ${installs.map(({ what }) => what).join(' and ')}…`);
  for (const { what, actions } of [...installs, ...users.value]) {
    for (const { argv } of actions.filter((action) => action.kind === 'run')) {
      const { code, said } = await runSystemProgram(argv);
      const remedy = 'Correct the cause there, and run the command again.';
      if (code !== 0) return decline('setup-failed', `${hostname()} could not ${what}: ${said}`, { remedy });
    }
  }
  const absent = programs.filter((path) => !existsSync(path));
  if (absent.length > 0) {
    const remedy =
      'Install that there. Or let Idunn install the language: name it in [tools] of the recipe and binding.';
    return decline('host-program-missing', `${hostname()} has no ${absent.join(', ')}.`, { remedy });
  }
  const grants = words.filter((word) => !word.startsWith('users='));
  return grants.length === 0 ? answered(null) : agentCommand(...grants.map((word) => `--allow=${word}`));
}
