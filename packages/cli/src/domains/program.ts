import { isIP } from 'node:net';
import type { ChangeDomainsRequest } from '@idunn/client';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { isTargetName, targetName } from '../program/arguments.ts';
import { orHere } from '../program/here.ts';
import { detach, type Finish, plain, reason, timeout, verbose } from '../program/options.ts';
import type * as Commands from './domain.ts';

const EXAMPLES = `
Examples:
  idunn domain add shop.example.org
  idunn domain add example.org --redirect         www.example.org redirects to it
  idunn domain add www.example.org --redirect     example.org redirects to it
  idunn domain login admin --open /hooks          only your people get in

A Compose project may have several websites:
  idunn domain add shop api.example.org --to api:8000
  idunn domain add shop example.org/api --to api --strip-prefix
  idunn domain add shop :8080 --to admin:80       a port instead of a domain
  idunn domain allow shop 10.0.0.0/8 --website admin
  idunn domain remove shop admin                  the whole website`;

const WEBSITE = [
  '--website <name>',
  'in a Compose project: a website, its service or its domain (default: the first)',
] as const;

const commands = (): Promise<typeof Commands> => import('./domain.ts');

function openPaths(text: string, before: readonly string[] = []): readonly string[] {
  const paths = text.split(',').map((path) => path.trim());
  if (!paths.every((path) => /^\/[^/*]/.test(path)))
    throw new InvalidArgumentError('Give a path such as /hooks. To open the whole website, use --off.');
  if (paths.some((path) => /[?#]|\*./.test(path)))
    throw new InvalidArgumentError('Give only the start of a path, without a query or a pattern. All below it opens.');
  return [...before, ...paths];
}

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
    .option(
      '--to <service[:port]>',
      'in a Compose project: the container that gets the requests (default: the first website)',
    )
    .option('--strip-prefix', 'with --to: the container gets the requests without the address’s path')
    .option('--health <path>', 'with --to: the path that must answer before the website gets requests')
    .option('--agree-to-terms', 'use Let’s Encrypt, and agree to its terms, if the fleet has no authority');
  const remove = changing(domain, 'remove', 'remove domains; without one, only the server itself reaches the service');
  for (const command of [add, remove]) {
    const others = command === add ? 'paths and ports, with --to' : 'paths, ports and websites';
    // This parser tells a service from a domain: a domain has a dot, and a service's name has none.
    command.registeredArguments[0]?.argParser(targetName);
    command
      .argument('[names...]', `domains, or their URLs; in a Compose project also ${others}`)
      .action(async (target: string, words: string[]) => {
        const names = words.flatMap((word) => (word.includes('/') ? word : word.split(',').filter(Boolean)));
        if (names.length === 0) command.error('error: name a domain, such as shop.example.org');
        const { to, stripPrefix, health } = command.opts<Pick<ChangeDomainsRequest, 'to' | 'stripPrefix' | 'health'>>();
        const request = command === add ? { add: names, to, stripPrefix, health } : { remove: names };
        finish(await (await commands()).changeDomains(environment, target, request, command.optsWithGlobals()));
      });
  }
  const allow = changing(domain, 'allow', 'admit only visitors from these IP addresses; replaces the earlier list')
    .option(...WEBSITE)
    .option('--everyone', 'admit every address again');
  allow.registeredArguments[0]?.argParser(targetName);
  allow
    .argument('[addresses...]', 'IP addresses, or ranges such as 10.0.0.0/8')
    .action(async (target: string, words: string[]) => {
      const addresses = words.flatMap((word) => word.split(',').filter(Boolean));
      const isOpened = allow.opts()['everyone'] === true;
      if (isOpened === addresses.length > 0)
        allow.error('error: name either the addresses that may visit, or --everyone');
      const mistyped = addresses.find((address) => isIP(address.replace(/\/\d+$/, '')) === 0);
      if (mistyped !== undefined)
        allow.error(`error: ${mistyped} is no IP address. Name one such as 203.0.113.7, or a range such as 10.0.0.0/8`);
      finish(
        await (await commands()).changeAllowed(
          environment,
          target,
          isOpened ? null : addresses,
          allow.optsWithGlobals(),
        ),
      );
    });
  const login = changing(domain, 'login', 'admit only people who may see the service in the dashboard')
    .option(...WEBSITE)
    .option(
      '--open <path>',
      'a path that stays open, as for webhooks; may be repeated; replaces the earlier list',
      openPaths,
    )
    .addOption(new Option('--previews', 'for the service’s previews, instead of their password').conflicts('website'))
    .addOption(new Option('--off', 'require no login any more').conflicts('open'))
    .action(async (target: string) => {
      finish(await (await commands()).changeLogin(environment, target, login.optsWithGlobals()));
    });
  login.registeredArguments[0]?.argParser(targetName);
  domain
    .command('list')
    .description('list the domains with their DNS records and certificates, and what protects each website')
    .addArgument(orHere('[service]', 'a service').argParser(targetName))
    .action(async (target: string, _options, command: Command) => {
      finish(await (await commands()).listDomains(environment, target, command.optsWithGlobals()));
    });

  const password = idunn.command('password').description('ask the visitors of a service for a password');
  const set = changing(password, 'set', 'set the password; asks for it, or reads it from standard input');
  set.option('--user <name>', 'the user name that visitors type', 'guest');
  for (const command of [set, changing(password, 'remove', 'let everybody in again')]) {
    command
      .option(...WEBSITE)
      .allowExcessArguments()
      .action(async (target: string) => {
        // The message repeats no argument, because one may be the password (F30).
        if (command.args.length > 1 || !command.args.every(isTargetName)) {
          command.error('error: the only argument is a service; type the password when Idunn asks, or pipe it in');
        }
        finish(await (await commands()).changePassword(environment, target, command.optsWithGlobals()));
      });
  }
}
