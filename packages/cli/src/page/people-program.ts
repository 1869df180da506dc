import type { GroupRole } from '@idunn/client';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import { type Finish, reason } from '../program/options.ts';
import type { PeopleVerb } from './people.ts';

function roleName(text: string): GroupRole['role'] {
  const role = (['viewer', 'developer', 'admin'] as const).find((one) => one === text.trim().toLowerCase());
  if (role !== undefined) return role;
  throw new InvalidArgumentError('Give viewer, developer or admin.');
}

const serviceNames = (text: string, before: readonly string[] = []): string[] => [
  ...new Set([...before, ...text.split(',').map((one) => targetName(one.trim()))]),
];

/** A group's name may contain `=` and `:`, as one from LDAP does. */
function groupRoles(text: string, before: readonly GroupRole[] = []): readonly GroupRole[] {
  const [, group, role = '', services] = /^(.+)=([^:=]*)(?::([^=]*))?$/.exec(text) ?? [];
  if (group === undefined) throw new InvalidArgumentError('Give GROUP=ROLE, or GROUP=ROLE:SERVICE,SERVICE.');
  if (/=(?:viewer|developer|admin)[,: ]/.test(group)) throw new InvalidArgumentError('Repeat --group for each group.');
  return [...before, { group, role: roleName(role), services: services === undefined ? null : serviceNames(services) }];
}

function issuerUrl(text: string): string {
  if (/[.:]/.test(text)) return text;
  throw new InvalidArgumentError('Give the provider’s URL. To turn single sign-on off, use --remove.');
}

export function ssoCommand(dashboard: Command, environment: Environment, finish: Finish): void {
  const changes = ['clientId', 'group', 'groups', 'groupsClaim', 'scopes', 'contact', 'resume'];
  dashboard
    .command('sso')
    .description('let people log in through an OpenID Connect provider; without arguments, show the settings')
    .argument('[issuer]', 'the provider’s issuer URL, such as https://id.example.org/realms/main', issuerUrl)
    .option('--client-id <id>', 'Idunn’s client ID at the provider; asks for its secret, or reads it from stdin')
    .option(
      '--group <group=role>',
      'such as ops=admin or web=developer:shop,blog; repeat it for all groups',
      groupRoles,
    )
    .addOption(new Option('--no-groups', 'let only invited people in').conflicts('group'))
    .option('--groups-claim <name>', 'the claim that lists a person’s groups (default: groups)')
    .option('--scopes <list>', 'the scopes to ask for (default: openid profile email, and groups if offered)')
    .option('--contact <text>', 'whom a person without a role is told to ask')
    .option('--resume', 'let people in again after a restore of the fleet')
    .addOption(new Option('--remove', 'turn single sign-on off, and end its sessions').conflicts(changes))
    .addOption(reason)
    .action(async (issuer: string | undefined, { remove }: { remove?: true }, command: Command) => {
      if (remove && issuer !== undefined) command.error('error: give either an issuer or --remove');
      const { manageSso } = await import('./sso.ts');
      finish(await manageSso(environment, issuer, command.optsWithGlobals()));
    });
}

export function peopleCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const people = idunn.command('people').description('invite people to the dashboard, and remove them');
  const verb = (name: PeopleVerb, description: string): Command => {
    const command = people.command(name).description(description);
    if (name !== 'list') command.argument('<name>', 'a name or an e-mail address, for the history').addOption(reason);
    return command.action(async () => {
      const { managePeople } = await import('./people.ts');
      finish(await managePeople(environment, name, command.args[0] ?? '', command.optsWithGlobals()));
    });
  };
  const role = (): Option =>
    new Option('--role <role>', 'viewer looks, developer also deploys, admin does everything').argParser(roleName);
  verb('invite', 'make a link with which a person creates a passkey')
    .addOption(role().default('viewer'))
    .option('--service <name>', 'show the person only this service; may be repeated', serviceNames);
  verb('list', 'list the people, with their roles and services');
  verb('change', 'change a person’s role or services; they then log in again')
    .addOption(role())
    .option('--service <name>', 'replace the person’s services; may be repeated', serviceNames)
    .addOption(new Option('--all-services', 'let a viewer see every service').conflicts('service'));
  verb('link', 'make a new link, for another device or after an invitation expired').option(
    '--lost',
    'also delete the person’s passkeys, and log them out everywhere',
  );
  verb('remove', 'remove a person, and log them out at once');
  verb('allow', 'let a removed person use single sign-on again');
}
