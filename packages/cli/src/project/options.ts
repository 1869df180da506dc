import { InvalidArgumentError, Option } from 'commander';
import { collect, machineName } from '../program/arguments.ts';

/** The options of `up` that describe a Compose project. */
export interface ProjectOptions {
  readonly fleet?: string;
  readonly json?: boolean;
  readonly from?: string;
  readonly ref?: string;
  readonly yes?: true;
  readonly allowRoot?: true;
  readonly compose?: readonly string[];
  readonly grant?: readonly string[];
  readonly accept?: readonly string[];
  /** Gets the consents that the user gives at the terminal before the deployment begins. */
  readonly onConsent?: (consents: readonly string[]) => void;
  readonly store?: readonly string[];
  readonly machine?: string;
  /** Each is `none`, or `[ADDRESS=]CONTAINER[:PORT]`. */
  readonly website?: readonly string[];
  readonly leaveOut?: readonly string[];
  readonly plainPorts?: true;
  readonly takeOver?: string;
  readonly domain?: readonly string[];
  readonly agreeToTerms?: boolean;
  readonly port?: number;
  readonly containerPort?: number;
  readonly health?: string;
  /** A time of day with its zone, or `off`. */
  readonly followTags?: string;
  readonly tcp?: boolean;
  readonly env?: readonly string[];
  readonly secret?: readonly string[];
  /** The user typed no name, so a service that happens to have the folder's name is not meant. */
  readonly namedAfterFolder?: true;
}

export const NAMED_AFTER_FOLDER = '--named-after-folder';

/** The options that change a binding. */
export const SETTINGS = [
  'compose',
  'grant',
  'machine',
  'website',
  'leaveOut',
  'takeOver',
  'domain',
  'port',
  'containerPort',
  'health',
  'followTags',
  'tcp',
  'env',
  'secret',
] as const;

const WEBSITE = /^(?:(?=[^=])([a-z\d.-]*)((?:\/[\w.~-]+)*)=)?([A-Za-z0-9][\w.-]*(?::[1-9]\d{0,4})?)$/;

/** Splits a value of `--website`. The domain and the path may be empty. */
export function parseWebsite(text: string): { domain: string; path: string; to: string } {
  const [, domain = '', path = '', to = ''] = WEBSITE.exec(text) ?? [];
  return { domain, path, to };
}

function website(text: string, earlier: readonly string[] = []): readonly string[] {
  const all = [...new Set([...earlier, text])];
  if (all.length > 1 && all.includes('none')) throw new InvalidArgumentError('none excludes every other website.');
  if (WEBSITE.test(text)) return all;
  throw new InvalidArgumentError(
    'Give a container and its port, such as web:3000, api.example.org=api:8000 or /api=api:8000. Or give none.',
  );
}

function timeOfDay(text: string): string {
  if (text === 'off') return text;
  const [, hour, minute = '00', zone] = /^([01]?\d|2[0-3])(?::([0-5]\d))?(?: +(\S+))?$/.exec(text.trim()) ?? [];
  if (hour === undefined) throw new InvalidArgumentError('Give 04:00, "04:00 Europe/Oslo" or off.');
  try {
    const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: zone }).resolvedOptions();
    return `${hour.padStart(2, '0')}:${minute} ${timeZone}`;
  } catch {
    throw new InvalidArgumentError(`${zone} is no time zone. Give one such as Europe/Oslo or UTC.`);
  }
}

export const settingOfTags = ({ followTags }: ProjectOptions): { followTags?: string | null } =>
  followTags === undefined ? {} : { followTags: followTags === 'off' ? null : followTags };

export const projectOptions = (): readonly Option[] => [
  ...[
    new Option('--compose <file>', 'run this compose file or Dockerfile; repeat it for overrides').argParser(collect),
    new Option(
      '--website <container:port>',
      'what visitors reach, also as DOMAIN=…, or none; may be repeated',
    ).argParser(website),
    new Option('--leave-out <container>', 'never run this container, such as a proxy; may be repeated').argParser(
      collect,
    ),
    new Option('--plain-ports', 'at the first up, make no website of a further port that answers HTTP'),
    new Option('--follow-tags <time>', 'try new images and update, daily at a time such as 04:00; or off').argParser(
      timeOfDay,
    ),
    new Option('--take-over <project>', 'stop this project of plain Compose and go on with its data, or none'),
    new Option('--grant <grant>', 'from now on, allow this on the machine; may be repeated').argParser(collect),
    new Option('--store <path>', 'store this file outside Git as it is here; may be repeated').argParser(collect),
    new Option('--upgrade-database', 'dump PostgreSQL, and load it into its new major version'),
  ].map((option) => option.conflicts(['image', 'at']).helpGroup('For a compose file or Dockerfile:')),
  new Option('--machine <name>', 'run a new project or image on this machine').argParser(machineName).conflicts('at'),
  new Option('--yes', 'ask nothing: commit a first recipe and its patch, take defaults, grant a machine’s powers'),
  new Option(NAMED_AFTER_FOLDER).hideHelp(),
];
