import { resolve } from 'node:path';
import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';

/** In the description of a command's first argument, it makes `withService` supply that argument. */
export const OR_HERE = '(default: this directory’s service)';

export const fullName = (command: Command): string =>
  command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;

/** Finds the target for a command that names none. Exits with a usage error unless there is exactly one. */
export async function targetHere(environment: Environment, command: Command, from = '.'): Promise<string> {
  const { recipesHere } = await import('../edge/recipes.ts');
  // The directory on a server says nothing about what a laptop's command means.
  const found = environment.caller ? null : await recipesHere(resolve(environment.directory, from));
  const { targets = [], unreadable = [] } = found ?? {};
  const [only, ...others] = targets;
  if (only !== undefined && others.length === 0 && unreadable.length === 0) return only;
  const example = `${fullName(command)} ${only ?? 'SERVICE'}`;
  const why =
    unreadable[0] !== undefined
      ? `${unreadable[0]}. Correct it, or name the service: ${example}`
      : only === undefined
        ? `no recipe is in a Git repository here. Run idunn init in one, or name the service: ${example}`
        : `this repository has recipes for ${targets.join(', ')}. Name one: ${example}`;
  const { printable } = await import('../render/print.ts');
  const argument = command.registeredArguments[0]?.name();
  return command.error(`error: missing required argument '${argument}': ${printable(why)}`);
}
