import { isIP } from 'node:net';
import type { DashboardDomainRequest } from '@idunn/client';
import { type Command, InvalidArgumentError } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { momentName, portNumber, targetName } from '../program/arguments.ts';
import { type Finish, reason } from '../program/options.ts';
import { instantMs } from '../program/when.ts';
import { peopleCommands, ssoCommand } from './people-program.ts';

function roles(text: string, before: readonly string[] = []): readonly string[] {
  const named = text.split(',');
  if (named.every((role) => /^(?:view|operate|steward:[a-z0-9][a-z0-9-]{0,62})$/.test(role))) {
    return [...before, ...named];
  }
  throw new InvalidArgumentError('Give view, operate or steward:SERVICE.');
}

function personName(text: string): string {
  if (/^[\p{L}\p{M}\p{N}._@+' -]{1,64}$/u.test(text)) return text;
  throw new InvalidArgumentError('Give a name or an e-mail address of up to 64 characters.');
}

function sessionEnd(text: string, nowMs: number): string {
  const endMs = instantMs(momentName(text), nowMs);
  if (endMs >= instantMs('1s', nowMs) && endMs <= instantMs('30d', nowMs)) return text;
  throw new InvalidArgumentError('A session ends in the future, and lasts at most 30 days.');
}

function listenAddress(text: string): DashboardDomainRequest['listen'] {
  const [, host = '', port = ''] = /^\[?(.*?)\]?:(\d+)$/.exec(text) ?? [];
  if (isIP(host) !== 0) return { host, port: portNumber(port) };
  throw new InvalidArgumentError('Give an IP address and a port, such as 0.0.0.0:443.');
}

export function pageCommands(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('open')
    .description('open the dashboard in a browser, by a link that logs in once')
    .argument('[service]', 'open it at this service', targetName)
    .option('--role <role>', 'view, operate or steward:SERVICE; may be repeated (default: operate)', roles)
    .option('--for <name>', 'whom the link is for; the history shows it, and no browser opens', personName)
    .option('--expires <when>', 'how long the session lasts, such as 8h or 30d (default: 12h)', (text) =>
      sessionEnd(text, environment.nowMs()),
    )
    .option('--port <port>', 'relay this port of 127.0.0.1 (default: one that follows from the fleet)', portNumber)
    .option('--print', 'only print the link; open no browser')
    .addOption(reason)
    .action(async (target: string | undefined, _options, command: Command) => {
      const { open } = await import('./open.ts');
      finish(await open(environment, target, command.optsWithGlobals()));
    });
  const dashboard = idunn.command('dashboard').description('give the dashboard a domain and single sign-on');
  dashboard
    .command('domain')
    .description('serve the dashboard at a domain, with a certificate; without a name, show it')
    .argument('[name]', 'a host name that no service has, such as idunn.example.org')
    .option('--remove', 'take the dashboard off its domain, and end the sessions there')
    .option('--listen <address>', 'IP:PORT (default: that of the services’ domains, or 0.0.0.0:443)', listenAddress)
    .option('--agree-to-terms', 'agree to the terms of Let’s Encrypt, if no authority is named yet')
    .addOption(reason)
    .action(async (name: string | undefined, { remove, ...more }: { remove?: true }, command: Command) => {
      if (remove && name !== undefined) command.error('error: give either a name or --remove');
      if ('listen' in more && name === undefined) command.error('error: --listen needs the name');
      const request = remove || name !== undefined ? { ...more, name: name ?? null } : null;
      const { dashboardDomain } = await import('./domain.ts');
      finish(await dashboardDomain(environment, request, command.optsWithGlobals()));
    });
  ssoCommand(dashboard, environment, finish);
  peopleCommands(idunn, environment, finish);
  const session = idunn.command('session').description('list and end the logins to the dashboard');
  session
    .command('list')
    .description('list the sessions, and the links that are not used yet')
    .action(async (_options, command: Command) => {
      const { listSessions } = await import('./open.ts');
      finish(await listSessions(environment, command.optsWithGlobals()));
    });
  session
    .command('end')
    .description('end a session or an unused link at once')
    .argument('[id]', 'an id from session list')
    .option('--all', 'end every session and link')
    .addOption(reason)
    .action(async (id: string | undefined, { all = false }: { all?: boolean }, command: Command) => {
      if (all === (id !== undefined)) command.error('error: give either an id or --all');
      const { endSessions } = await import('./open.ts');
      finish(await endSessions(environment, id ?? null, command.optsWithGlobals()));
    });
}
