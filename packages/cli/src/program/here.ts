// Finds the service that the working directory belongs to, for commands that name none.

import { resolve } from 'node:path';
import { Argument, type Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { isTargetName } from './arguments.ts';

const FIRST_SERVICE = 'idunn up deploys a compose file or a Dockerfile, and idunn init sets up any other app.';

export const OR_HERE = '(default: this directory’s service)';

/** The arguments that `withService` supplies. */
export const INFERRED = new WeakSet<Argument>();

export function inferred(argument: Argument): Argument {
  INFERRED.add(argument.argOptional());
  argument.description = argument.description.replace(/(?=; use )|$/, ` ${OR_HERE}`);
  return argument;
}
export const orHere = (name: string, description: string): Argument => inferred(new Argument(name, description));

export const fullName = (command: Command): string =>
  command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;

/** Finds the target for a command that names none. Exits with a usage error unless there is exactly one. */
export const targetHere = async (environment: Environment, command: Command, from = '.', flag = ''): Promise<string> =>
  (await serviceHere(environment, command, from, flag)).name;

/**
 * Like `targetHere`, but also handles a first `up`. If no service runs the folder's compose file or Dockerfile yet,
 * returns a name taken from the folder, and sets `isFolders`.
 */
export async function serviceHere(
  environment: Environment,
  command: Command,
  from = '.',
  flag = '',
): Promise<{ readonly name: string; readonly isFolders?: true }> {
  const directory = resolve(environment.directory, from);
  const { recipesHere } = await import('../edge/recipes.ts');
  // For a laptop's command, ignore the working directory, because it is a directory on the server.
  const recipes = environment.caller ? null : await recipesHere(directory);
  const { targets = [], unreadable = [] } = recipes ?? {};
  const [firstTarget, ...others] = targets;
  if (firstTarget !== undefined && others.length === 0 && unreadable.length === 0) return { name: firstTarget };

  const isUp = fullName(command) === 'idunn up';
  // Without any recipe, the directory may still belong to a Compose project.
  if (!environment.caller && firstTarget === undefined && unreadable.length === 0) {
    const clone =
      recipes === null
        ? (await import('../edge/project-folder.ts')).projectFolder(directory)
        : (await import('../edge/project-clone.ts')).projectClone(recipes.repository, directory);
    const remembered = await clone.service();
    if (remembered !== null && isTargetName(remembered)) return { name: remembered };
    const name = isUp ? await (await import('../project/name.ts')).nameAfterFolder(clone) : null;
    if (name !== null) return { name, isFolders: true };
  }

  const example = `${fullName(command)} ${flag}${firstTarget ?? 'SERVICE'}`;
  const why =
    unreadable[0] !== undefined
      ? `${unreadable[0]}. Correct it, or name the service: ${example}`
      : firstTarget === undefined
        ? `no service belongs to this folder. ${FIRST_SERVICE} Or name the service: ${example}`
        : `this repository has recipes for ${targets.join(', ')}. Name one: ${example}`;
  const { printable } = await import('../render/print.ts');
  const missing = flag
    ? `option '${flag.trim().split(' ').at(-1)}'`
    : `argument '${command.registeredArguments[0]?.name()}'`;
  return command.error(`error: missing required ${missing}: ${printable(why)}`);
}
