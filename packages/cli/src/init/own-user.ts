import { type AnyProposal, closedDirectory, type Doubt, type Facts, type Guess, toolOf } from '@idunn/init';

interface Findings {
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

/** The findings of `init` about a program's own user, and about each path that this user cannot reach. */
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
  const runs = proposal.service.becomes?.interpreter ?? proposal.service.interpreter ?? '';
  const name = proposal.tools?.[toolOf(runs) ?? ''] === undefined ? runs : '';
  const [interpreter = null, passedOver] = [programs[name], closedPrograms[name]];
  if (passedOver !== undefined) {
    guesses.push({ kind: 'declared', what: `${name} is ${interpreter}`, because: `only root can reach ${passedOver}` });
  }
  const doubts = new Map<string, Doubt>();
  for (const path of [...directories, ...(interpreter === null ? [] : [interpreter])]) {
    const closed = await closedDirectory(path);
    if (closed === null) continue;
    doubts.set(closed, {
      what: `${users[0]} cannot reach ${path}, so the program will not start`,
      remedy: `Move it out of ${closed}, or run chmod o+x ${closed}.`,
    });
  }
  return { guesses, doubts: [...doubts.values()] };
}
