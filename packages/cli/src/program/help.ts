import { SERVER_STORE_KINDS } from '@idunn/kernel/server-kinds';
import { type Command, Help, type Option } from 'commander';
import type { Environment } from '../edge/environment.ts';

/** `idunn --help` lists only these. */
const EVERYDAY: Readonly<Record<string, readonly string[]>> = {
  'Deploy:': ['setup', 'init', 'up', 'rollback', 'restart'],
  'Look:': ['status', 'logs', 'history', 'open', 'doctor'],
  'Change:': ['env', 'domain', 'add', 'exec', 'backup', 'restore'],
};

/** The commands as `idunn help --all` lists them. One that is missing here stands under "Other". */
const HELP_GROUPS: Readonly<Record<string, readonly string[]>> = {
  ...EVERYDAY,
  'Deployments:': ['try', 'preview', 'plan', 'cancel', 'expire', 'rollout', 'release', 'freeze', 'hold', 'webhook'],
  'Services and their data:': [
    'catalogue',
    'edit',
    'secret',
    'maintenance',
    'password',
    'scale',
    'job',
    'certificate',
    ...SERVER_STORE_KINDS,
    'offsite',
    'down',
    'remove',
    'adopt',
  ],
  'Troubleshooting:': ['incidents', 'notify', 'inspect', 'verify', 'graph', 'takeover'],
  'The server:': ['daemon', 'prune', 'upgrade', 'update', 'relocate', 'fleet'],
  'Access:': ['dashboard', 'people', 'access', 'session', 'key', 'authorize'],
  'Several machines:': ['machine', 'region', 'drain', 'move', 'rebalance'],
  'Environments:': ['ladder', 'bundle'],
  'Help:': ['completion', 'help'],
};

const FIRST_STEPS = `
First steps:
  idunn setup --host USER@SERVER  in a repository: put Idunn on its server
  idunn up --domain NAME          deploy its compose file or Dockerfile
  idunn init --domain NAME        without those: describe the service first
  idunn init --fleet DIR          the same without a server: a fleet in DIR
  idunn status                    show each service's health and URL

In a repository, commands need no service name.
idunn COMMAND --help shows a command's arguments and options.`;

const CONVENTIONS = `In flags, files and JSON, a service is called a target.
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
export function groupHelp(idunn: Command, environment: Environment): void {
  const isAll = (): boolean => environment.argv.includes('--all');
  const isListed = (heading: string): boolean => isAll() || heading === 'Options:' || heading in EVERYDAY;
  idunn.helpCommand('help [command]', 'show a command’s help, or with --all list every command');
  idunn.addHelpText(
    'after',
    () => `${FIRST_STEPS}\n${isAll() ? CONVENTIONS : 'idunn help --all lists every command.'}`,
  );
  idunn.configureHelp({
    ...idunn.configureHelp(),
    subcommandTerm: (command) => command.name(),
    visibleCommands(command) {
      const sorted = new Help().visibleCommands(command).toSorted((a, b) => placeOf(a) - placeOf(b));
      return sorted.map((one) => one.helpGroup(groupOf(one.name()) ?? 'Other:'));
    },
    // By default, Commander orders the groups in the order in which the commands were added.
    groupItems: <T extends Command | Option>(_added: T[], visible: T[], headingOf: (item: T) => string) =>
      Map.groupBy(
        visible.filter((item) => isListed(headingOf(item))),
        headingOf,
      ),
  });
}
