import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Command, Option } from 'commander';
import { ROOT } from '../repository.ts';
import { type Entries, oneOf, type Tree } from './tree.ts';

export type { Command };

/** The parser of `idunn`. It has no environment, so no command can act. */
export async function commandLine(): Promise<Command> {
  const module = pathToFileURL(join(ROOT, 'packages/cli/src/program.ts')).href;
  const { program } = (await import(module)) as { program: (environment: null, finish: () => void) => Command };
  return program(null, () => {});
}

/** Every command of `idunn`, hidden ones too, with its arguments and options. */
export const commandEntries = async (): Promise<Entries> => Object.fromEntries(entriesOf(await commandLine(), ''));

function entriesOf(command: Command, above: string): readonly (readonly [string, Tree])[] {
  const words = command.registeredArguments.map(({ required, variadic, argChoices }, index) => [
    `${variadic ? 'words' : `word ${index + 1}`}${required ? '' : '?'}`,
    argChoices === undefined ? 'any' : choicesOf(argChoices),
  ]);
  const options = command.options.flatMap((option) =>
    [option.long, option.short].flatMap((name) =>
      name === undefined ? [] : [[`${name}${option.mandatory ? '' : '?'}`, valueOf(option)]],
    ),
  );
  const tree = Object.fromEntries([...words, ...options]) as Tree;
  return [
    ...[command.name(), ...command.aliases()].map((name) => [`${above}${name}`, tree] as const),
    // What begins with __ is asked by our own completion scripts.
    ...command.commands
      .filter((inner) => !inner.name().startsWith('__'))
      .flatMap((inner) => entriesOf(inner, `${above}${command.name()} `)),
  ];
}

function valueOf({ required, optional, defaultValue, argChoices }: Option): Tree {
  if (!required && !optional) return 'flag';
  const otherwise = defaultValue === undefined ? '' : `, else ${JSON.stringify(defaultValue)}`;
  const value = argChoices === undefined ? `value${otherwise}` : choicesOf(argChoices);
  return optional ? oneOf(['flag', value]) : value;
}

const choicesOf = (choices: readonly string[]): Tree => oneOf(choices.map((choice) => `'${choice}'`));
