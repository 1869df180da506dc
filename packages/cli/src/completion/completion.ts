import { locateFleet, profileNames } from '@idunn/client';
import type { Command } from 'commander';
import { boundTargets } from '../bound.ts';
import type { CommonOptions } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { bashScript } from './bash.ts';
import { type CommandWords, wordsOf } from './candidates.ts';
import { fishScript } from './fish.ts';
import { zshScript } from './zsh.ts';

const SCRIPTS: Readonly<Record<'bash' | 'zsh' | 'fish', (words: readonly CommandWords[]) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  fish: fishScript,
};

/** `idunn completion SHELL`: generated from the command tree, so that it is never out of date. */
export function completion(environment: Environment, idunn: Command, shell: 'bash' | 'zsh' | 'fish'): number {
  environment.out.write(SCRIPTS[shell](wordsOf(idunn)));
  return EXIT.done;
}

/**
 * Lists the targets by the names of their binding files, and with `subjects` also the profiles. Needs no daemon, and
 * prints nothing if there is no fleet.
 */
export async function listTargets(
  environment: Environment,
  options: CommonOptions,
  subjects: boolean,
): Promise<number> {
  const { directory, home } = environment;
  const variable = (name: string): string | undefined => environment.variable(name);
  const located = await locateFleet({ option: options.fleet, directory, home, variable });
  if (!located.ok) return EXIT.done;
  if (subjects) {
    for (const name of await profileNames(located.value.directory)) environment.out.write(`profile:${name}\n`);
  }
  for (const target of (await boundTargets(located.value.directory)) ?? []) environment.out.write(`${target}\n`);
  return EXIT.done;
}
