import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { retainedName, targetName } from '../program/arguments.ts';
import { accept, detach, type Finish, plain, reason, timeout, verbose } from '../program/options.ts';
import type * as Commands from './env.ts';

const EXAMPLES = `
Examples:
  idunn env set shop LOG_LEVEL=debug 'GREETING=Good morning'
  idunn env set shop API_KEY --secret             asks for the value without showing it
  idunn env set shop API_KEY --previous           goes back from a wrong secret
  idunn env unset shop LOG_LEVEL --no-restart
  idunn env set --shared SMTP_PASSWORD --secret   sets it once, for all services that use it
  idunn env set shop SMTP_PASSWORD --from-shared  lets shop use it`;

const NAME = /^[A-Za-z_]\w{0,127}$/;
const NAME_RULE = 'a name has up to 128 letters, digits and underscores, and no digit first';

const commands = (): Promise<typeof Commands> => import('./env.ts');
const sharedCommands = () => import('./shared.ts');

const withChangeOptions = (command: Command): Command =>
  command
    .option('--no-restart', 'only save the change; the next up or restart applies it')
    .option(
      '--force',
      'also change a variable that Idunn fills in or that is shared, or unset one that the recipe requires',
    )
    .addOption(accept)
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

interface SetOptions {
  readonly secret?: boolean;
  readonly from?: string;
  readonly previous?: true;
  readonly shared?: string[];
  readonly fromShared?: true;
  readonly rotate?: true;
}

function assignmentsOf(command: Command, words: readonly string[], { secret, from, previous, fromShared }: SetOptions) {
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
  if (fromShared && variables.some(({ value }) => value !== undefined && !NAME.test(value))) {
    command.error('error: with --from-shared, "=" is followed by the name of a shared variable');
  }
  if (source === undefined && !fromShared && bare !== -1 && (secret !== true || !areNames)) {
    const ask = secret !== true && areNames ? '. To be asked for a password, add --secret' : '';
    command.error(`error: variable ${bare + 1} has no "=": write NAME=VALUE, and quote a value that has spaces${ask}`);
  }
  checkNames(
    command,
    variables.map(({ name }) => name),
  );
  return variables;
}

/** `null` with `--shared`, which concerns no single service. */
function serviceOf(command: Command, target: string | undefined, { shared }: { readonly shared?: unknown }) {
  if (shared === undefined) return target ?? command.error("error: missing required argument 'service'");
  if (target === undefined) return null;
  return command.error(
    `error: --shared takes no service. To give one a shared variable: idunn env set ${target} NAME --from-shared`,
  );
}

export function envCommands(idunn: Command, environment: Environment, finish: Finish): void {
  async function change(command: Command, target: string | null, variables: Commands.Assignments): Promise<void> {
    const options = command.optsWithGlobals();
    if (target === null) finish(await (await sharedCommands()).changeSharedVariables(environment, variables, options));
    else finish(await (await commands()).changeVariables(environment, target, variables, options));
  }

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
      .option('--secret', 'store the values encrypted, and never show them; the default for those that look secret')
      .option('--no-secret', 'keep the values readable, although they look secret')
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
      )
      .addOption(
        new Option(
          '--shared <variables...>',
          'set shared variables instead, and deploy each service that uses them',
        ).conflicts(['from', 'force']),
      )
      .addOption(
        new Option(
          '--from-shared',
          'give each NAME the shared variable of that name from now on; NAME=OTHER names another',
        ).conflicts(['shared', 'secret', 'from', 'previous']),
      )
      .addOption(
        new Option('--rotate', 'with --shared: replace a leaked secret, and keep no previous value')
          .conflicts('previous')
          .implies({ secret: true }),
      ),
  ).action(async (target: string | undefined, words: string[], options: SetOptions, command: Command) => {
    if (options.rotate && !options.shared)
      command.error('error: --rotate needs --shared; for one service, run idunn secret rotate');
    const variables = assignmentsOf(command, options.shared ?? words, options);
    await change(command, serviceOf(command, target, options), variables);
  });
  withChangeOptions(
    env
      .command('unset')
      .description('remove variables, and deploy the live commit without them')
      .argument('<service>', 'a service', targetName)
      .argument('[names...]', 'names of variables')
      .addOption(new Option('--shared <names...>', 'remove shared variables that no service uses').conflicts('force')),
  ).action(async (target: string | undefined, words: string[], options: SetOptions, command: Command) => {
    const names = options.shared ?? words;
    checkNames(command, names);
    await change(
      command,
      serviceOf(command, target, options),
      names.map((name) => ({ name, value: null })),
    );
  });
  env
    .command('list')
    .description('list the variables, and which are not deployed yet; a secret shows only its name')
    .argument('<service>', 'a service', targetName)
    .option('--shared', 'list the shared variables instead, and the services that use each')
    .action(async (target: string | undefined, options: { shared?: true }, command: Command) => {
      const service = serviceOf(command, target, options);
      if (service === null)
        finish(await (await sharedCommands()).listSharedVariables(environment, command.optsWithGlobals()));
      else finish(await (await commands()).listVariables(environment, service, command.optsWithGlobals()));
    });
}
