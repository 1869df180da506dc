import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { retainedName, targetName } from '../program/arguments.ts';
import { detach, type Finish, plain, reason, timeout, verbose } from '../program/options.ts';
import type * as Commands from './env.ts';

const EXAMPLES = `
Examples:
  idunn env set shop LOG_LEVEL=debug 'GREETING=Good morning'
  idunn env set shop API_KEY --secret             asks for the value without showing it
  idunn env set shop API_KEY --previous           goes back from a wrong secret
  idunn env unset shop LOG_LEVEL --no-restart`;

const NAME = /^[A-Za-z_]\w{0,127}$/;
const NAME_RULE = 'a name has up to 128 letters, digits and underscores, and no digit first';

const commands = (): Promise<typeof Commands> => import('./env.ts');

const withChangeOptions = (command: Command): Command =>
  command
    .option('--no-restart', 'only save the change; the next up or restart applies it')
    .option('--force', 'also change a variable that Idunn fills in, or unset one that the recipe requires')
    .addOption(reason)
    .addOption(detach)
    .addOption(timeout)
    .addOption(plain)
    .addOption(verbose);

/** An invalid argument is reported by its position, because it may be a password (F30). */
function checkNames(command: Command, names: readonly string[]): void {
  if (names.length === 0) command.error(`error: missing required argument '${command.registeredArguments[1]?.name()}'`);
  const wrong = names.findIndex((name) => !NAME.test(name));
  if (wrong !== -1) command.error(`error: variable ${wrong + 1}: ${NAME_RULE}`);
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) command.error(`error: ${twice} is given twice`);
  if (names.some((name) => name.startsWith('IDUNN_'))) command.error('error: names with IDUNN_ first belong to Idunn');
}

export function envCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const env = idunn
    .command('env')
    .description('show and change the environment variables of a service')
    .addHelpText('after', EXAMPLES);
  withChangeOptions(
    env
      .command('set')
      .description('set variables, and deploy the live commit with them')
      .argument('<service>', 'a service', targetName)
      .argument('[variables...]', 'NAME=VALUE; with --secret, a NAME alone reads its value from standard input')
      .option('--secret', 'store the values encrypted, and never show them')
      .addOption(
        new Option('--from <release>', 'set each NAME as this retained release had it, or unset it if it had none')
          .argParser(retainedName)
          .conflicts('secret'),
      )
      .addOption(
        new Option(
          '--previous',
          'give each secret NAME its previous value, until the new one has passed its watch',
        ).conflicts('from'),
      ),
  ).action(
    async (
      target: string,
      words: string[],
      { secret, from, previous }: { secret?: boolean; from?: string; previous?: true },
      command: Command,
    ) => {
      const variables = words.map((word) => {
        const at = word.indexOf('=');
        return at === -1 ? { name: word } : { name: word.slice(0, at), value: word.slice(at + 1) };
      });
      const bare = variables.findIndex(({ value }) => value === undefined);
      // `NAME value` may be a typo for `NAME=value`. So several words count as names only if all are in upper case.
      const areNames = words.length === 1 || words.every((word) => /^[A-Z][A-Z0-9_]*$/.test(word));
      const source = previous ? '--previous' : from && '--from';
      if (source !== undefined && variables.some(({ value }) => value !== undefined)) {
        command.error(`error: with ${source}, give only the names of the variables`);
      }
      if (source === undefined && bare !== -1 && (secret !== true || !areNames)) {
        command.error(`error: variable ${bare + 1} has no "=": write NAME=VALUE, and quote a value that has spaces`);
      }
      checkNames(
        command,
        variables.map(({ name }) => name),
      );
      finish(await (await commands()).changeVariables(environment, target, variables, command.optsWithGlobals()));
    },
  );
  withChangeOptions(
    env
      .command('unset')
      .description('remove variables, and deploy the live commit without them')
      .argument('<service>', 'a service', targetName)
      .argument('[names...]', 'names of variables'),
  ).action(async (target: string, names: string[], _options, command: Command) => {
    checkNames(command, names);
    const variables = names.map((name) => ({ name, value: null }));
    finish(await (await commands()).changeVariables(environment, target, variables, command.optsWithGlobals()));
  });
  env
    .command('list')
    .description('list the variables, and which are not deployed yet; a secret shows only its name')
    .argument('<service>', 'a service', targetName)
    .action(async (target: string, _options, command: Command) => {
      finish(await (await commands()).listVariables(environment, target, command.optsWithGlobals()));
    });
}
