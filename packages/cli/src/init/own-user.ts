import { type AnyProposal, closedDirectory, type Doubt, type Facts, type Guess, toolOf } from '@idunn/init';

interface Findings {
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

/** Reports which user a program will run as, and warns of each needed path that this user cannot reach. */
export async function ownUserFindings(
  users: readonly string[],
  proposal: AnyProposal,
  { programs, closedPrograms = {} }: Facts,
  directories: readonly string[],
): Promise<Findings> {
  if (users.length === 0 || proposal.kind === 'static') return { guesses: [], doubts: [] };
  const guesses: Guess[] = [
    {
      kind: 'declared',
      what: `it runs as ${users.join(' and ')}${users.length > 1 ? ' in turns' : ''}, created for it`,
      because: 'the daemon runs as root, and no service should',
    },
  ];

  const interpreterName = proposal.service.becomes?.interpreter ?? proposal.service.interpreter ?? '';
  // If Idunn installs the interpreter as a tool, the machine's own copy is irrelevant. The empty name matches none.
  const name = proposal.tools?.[toolOf(interpreterName) ?? ''] === undefined ? interpreterName : '';
  const [interpreter = null, rootOnlyPath] = [programs[name], closedPrograms[name]];
  if (rootOnlyPath !== undefined) {
    guesses.push({
      kind: 'declared',
      what: `${name} is ${interpreter}`,
      because: `only root can reach ${rootOnlyPath}`,
    });
  }

  const doubts = new Map<string, Doubt>();
  for (const path of [...directories, ...(interpreter === null ? [] : [interpreter])]) {
    const blockingDirectory = await closedDirectory(path);
    if (blockingDirectory === null) continue;
    doubts.set(blockingDirectory, {
      what: `${users[0]} cannot reach ${path}, so the program will not start`,
      remedy: `Move it out of ${blockingDirectory}, or run chmod o+x ${blockingDirectory}.`,
    });
  }
  return { guesses, doubts: [...doubts.values()] };
}
