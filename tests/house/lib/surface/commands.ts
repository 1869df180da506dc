import type { Command, Option } from 'commander';
import { imported } from './files.ts';
import { type Entries, oneOf, type Tree } from './tree.ts';

export type { Command };

/** The parser of `idunn`. It has no environment, so no command can act. */
export async function commandLine(): Promise<Command> {
  const program = await imported<(environment: null, finish: () => void) => Command>(
    'cli/src/program/program.ts',
    'program',
  );
  return program(null, () => {});
}

/** Every command of `idunn`, hidden ones too, with its arguments and options. */
export async function commandEntries(): Promise<Entries> {
  type AddOption = (idunn: Command, environment: object) => void;
  const idunn = await commandLine();
  // `run.ts` adds these two to the parser.
  (await imported<AddOption>('cli/src/remote/program.ts', 'hostOption'))(idunn, { argv: [] });
  (await imported<AddOption>('cli/src/program/tenant.ts', 'socketOption'))(idunn, {});
  return Object.fromEntries(entriesOf(idunn, ''));
}

/** The same of the agent's own command. */
export async function agentEntries(): Promise<Entries> {
  const program = await imported<(edges: object, console: object) => Command>('agent/src/program.ts', 'agentProgram');
  return Object.fromEntries(entriesOf(program({ version: '0' }, { folder: '.' }).name('agent'), ''));
}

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
    ...command.commands.flatMap((inner) => entriesOf(inner, `${above}${command.name()} `)),
  ];
}

function valueOf({ required, optional, defaultValue, argChoices }: Option): Tree {
  if (!required && !optional) return 'flag';
  const otherwise = defaultValue === undefined ? '' : `, else ${JSON.stringify(defaultValue)}`;
  const value = argChoices === undefined ? `value${otherwise}` : choicesOf(argChoices);
  return optional ? oneOf(['flag', value]) : value;
}

const choicesOf = (choices: readonly string[]): Tree => oneOf(choices.map((choice) => `'${choice}'`));
