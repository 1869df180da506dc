import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import { type Finish, reason } from '../program/options.ts';
import type { PeopleVerb } from './people.ts';

function roleName(text: string): string {
  const role = text.trim().toLowerCase();
  if (['viewer', 'developer', 'admin'].includes(role)) return role;
  throw new InvalidArgumentError('Give viewer, developer or admin.');
}

const serviceNames = (text: string, before: readonly string[] = []): readonly string[] => [
  ...new Set([...before, ...text.split(',').map((one) => targetName(one.trim()))]),
];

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
}
