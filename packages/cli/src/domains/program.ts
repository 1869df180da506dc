import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { isTargetName, targetName } from '../program/arguments.ts';
import { orHere } from '../program/here.ts';
import { detach, type Finish, plain, reason, timeout, verbose } from '../program/options.ts';
import type * as Commands from './domain.ts';

const EXAMPLES = `
Examples:
  idunn domain add shop.example.org
  idunn domain add example.org --redirect         www.example.org redirects to it
  idunn domain add www.example.org --redirect     example.org redirects to it`;

const commands = (): Promise<typeof Commands> => import('./domain.ts');

const changing = (parent: Command, verb: string, description: string): Command =>
  [reason, detach, timeout, plain, verbose].reduce(
    (command, option) => command.addOption(option),
    parent
      .command(verb)
      .description(description)
      .addArgument(orHere('[service]', 'a service'))
      .option('--no-restart', 'only save the change; the next up applies it'),
  );

export function domainCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const domain = idunn
    .command('domain')
    .description('serve a service on a domain, with HTTPS')
    .addHelpText('after', EXAMPLES);
  const add = changing(domain, 'add', 'add domains, check their DNS records, and get their certificates')
    .option('--redirect', 'also redirect www.NAME to NAME, or the bare name if NAME begins with www')
    .option('--agree-to-terms', 'use Let’s Encrypt, and agree to its terms, if the fleet has no authority');
  const remove = changing(domain, 'remove', 'remove domains; without one, only the server itself reaches the service');
  for (const command of [add, remove]) {
    // This parser tells a service from a domain: a domain has a dot, and a service's name has none.
    command.registeredArguments[0]?.argParser(targetName);
    command.argument('[names...]', 'domains, or their URLs').action(async (target: string, words: string[]) => {
      const names = words.flatMap((word) => (word.includes('/') ? word : word.split(',').filter(Boolean)));
      if (names.length === 0) command.error('error: name a domain, such as shop.example.org');
      const request = command === add ? { add: names } : { remove: names };
      finish(await (await commands()).changeDomains(environment, target, request, command.optsWithGlobals()));
    });
  }
  domain
    .command('list')
    .description('list the domains with their DNS records and certificates, and whether there is a password')
    .addArgument(orHere('[service]', 'a service').argParser(targetName))
    .action(async (target: string, _options, command: Command) => {
      finish(await (await commands()).listDomains(environment, target, command.optsWithGlobals()));
    });

  const password = idunn.command('password').description('ask the visitors of a service for a password');
  const set = changing(password, 'set', 'set the password; asks for it, or reads it from standard input');
  set.option('--user <name>', 'the user name that visitors type', 'guest');
  for (const command of [set, changing(password, 'remove', 'let everybody in again')]) {
    command.allowExcessArguments().action(async (target: string) => {
      // The message repeats no argument, because one may be the password (F30).
      if (command.args.length > 1 || !command.args.every(isTargetName)) {
        command.error('error: the only argument is a service; type the password when Idunn asks, or pipe it in');
      }
      finish(await (await commands()).changePassword(environment, target, command.optsWithGlobals()));
    });
  }
}
