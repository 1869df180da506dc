import { type Command, Help, type Option } from 'commander';

/** The commands as `idunn --help` lists them, the everyday ones first. */
export const HELP_GROUPS: Readonly<Record<string, readonly string[]>> = {
  'Everyday:': [
    'init',
    'try',
    'up',
    'status',
    'logs',
    'rollback',
    'restart',
    'env',
    'secret',
    'exec',
    'maintenance',
    'open',
  ],
  'Deployments:': ['plan', 'history', 'cancel', 'expire', 'rollout', 'release', 'freeze', 'hold'],
  'Services and their data:': [
    'scale',
    'job',
    'certificate',
    'add',
    'postgres',
    'mysql',
    'backup',
    'restore',
    'offsite',
    'down',
    'remove',
    'adopt',
  ],
  'Troubleshooting:': ['doctor', 'incidents', 'notify', 'inspect', 'verify', 'graph', 'takeover'],
  'The server:': ['setup', 'daemon', 'upgrade', 'update', 'relocate', 'fleet'],
  'Access:': ['access', 'session', 'key', 'authorize'],
  'Several machines:': ['machine', 'region', 'drain', 'move', 'rebalance'],
  'Environments:': ['ladder', 'bundle'],
  'Help:': ['completion', 'help'],
};

const CLOSING = `
First steps:
  idunn setup --host USER@SERVER  in a repository: put Idunn on its server
  idunn init --domain NAME        describe the repository's service
  idunn init --fleet DIR          the same without a server: a fleet in DIR
  idunn up                        deploy the repository's newest commit
  idunn status                    show each service's health and URL

idunn COMMAND --help shows a command's arguments and options.
In arguments, flags, files and JSON, a service is called a target.
The fleet is --fleet, else IDUNN_FLEET, else what .idunn.toml here or above
names, else ~/.config/idunn, else /etc/idunn. The server is --host, else
IDUNN_HOST, else git config idunn.host unless a fleet is named.
Exit codes: 0 done, 1 failed, 2 usage error, 3 refused, 4 in progress,
5 aborted, 6 rolled back.`;

const ORDER = Object.values(HELP_GROUPS).flat();

const placeOf = (command: Command): number =>
  ORDER.includes(command.name()) ? ORDER.indexOf(command.name()) : ORDER.length;

const groupOf = (name: string): string | undefined =>
  Object.keys(HELP_GROUPS).find((heading) => HELP_GROUPS[heading]?.includes(name));

/** Call this after all commands are added, because a command added later would inherit these settings. */
export function groupHelp(idunn: Command): void {
  idunn.addHelpText('after', CLOSING).configureHelp({
    ...idunn.configureHelp(),
    subcommandTerm: (command) => command.name(),
    visibleCommands(command) {
      const sorted = new Help().visibleCommands(command).toSorted((a, b) => placeOf(a) - placeOf(b));
      return sorted.map((one) => one.helpGroup(groupOf(one.name()) ?? 'Other:'));
    },
    // By default, Commander orders the groups in the order in which the commands were added.
    groupItems: <T extends Command | Option>(_added: T[], visible: T[], headingOf: (item: T) => string) =>
      Map.groupBy(visible, headingOf),
  });
}
