import { carrierFor } from '@idunn/drivers';
import {
  type AgentPower,
  type LaunchContract,
  type Plan,
  PUSHED_ORIGIN,
  plannedSecrets,
  type StaticPlan,
  withCommandSecrets,
} from '@idunn/release';

type Parts = Pick<Plan, 'runners' | 'transition' | 'route' | 'contracts' | 'source' | 'prebuilt'>;
type Asked = Partial<Parts & Pick<StaticPlan, 'site'>> & {
  readonly launch?: LaunchContract | undefined;
};

/** A recipe may list migrations that its binding does not permit. Those never run. */
export const changesState = ({ transition }: Asked): boolean =>
  transition !== undefined && (transition.kind !== 'none' || transition.everyRelease !== undefined);

const hasStoredSecret = ({ launch, runners = {} }: Asked): boolean =>
  withCommandSecrets([...(launch?.secrets ?? []), ...plannedSecrets({ runners })]).some((one) => 'storedFor' in one);

/** The powers that building or starting something needs. */
const BY_PLAN: readonly (readonly [AgentPower, (asked: Asked) => boolean])[] = [
  ['systemd', ({ launch }) => launch?.manager?.driver === 'systemd'],
  ['nomad', ({ launch }) => launch?.manager?.driver === 'nomad'],
  ['containers', ({ launch }) => launch?.manager?.driver === 'container'],
  [
    'containers',
    ({ runners = {} }) => Object.values(runners).some(({ kind }) => /^(?:container|dockerfile)$/.test(kind)),
  ],
  ['contracts', ({ contracts }) => contracts !== undefined],
  ['uploads', ({ source }) => source?.origin === PUSHED_ORIGIN],
  ['uploads', ({ prebuilt }) => prebuilt?.artifacts.some(({ url }) => url === null) === true],
  ['compile', ({ launch }) => launch?.compiled !== undefined],
  // A migration begins with a backup, and a failed one ends with a restore.
  ['migrations', changesState],
  ['backups', changesState],
  ['restore', changesState],
  ['secrets', hasStoredSecret],
  ['route', ({ route }) => Boolean(route)],
  ['acme', ({ route }) => route?.tls?.acme === true],
  ['firewall', ({ route }) => route?.firewall === true],
  ['haproxy', ({ route }) => carrierFor(route ?? {}) === 'haproxy'],
  ['nginx', ({ route }) => carrierFor(route ?? {}) === 'nginx'],
  ['static', ({ site }) => site !== undefined],
];

/** The power that a call needs, by `PORT.METHOD` or, for all calls of a port, by `PORT`. */
const BY_CALL: Readonly<Record<string, AgentPower | null>> = {
  contracts: 'contracts',
  'keys.create': 'keys',
  'keys.newest': 'keys',
  'keys.rotate': 'keys',
  exec: 'exec',
  'traffic.tryFirewall': 'firewall',
  'certificates.order': 'acme',
  backups: 'backups',
  'backups.read': 'offsite',
  restore: 'restore',
  migration: 'migrations',
  secrets: 'secrets',
  // These only end what has begun, so they need no power.
  'backups.discard': null,
  'migration.revoke': null,
  'transfers.upload': 'uploads',
  'transfers.download': 'export',
};

export const powersOfPlan = (asked: Asked): AgentPower[] =>
  BY_PLAN.flatMap(([power, isNeeded]) => (isNeeded(asked) ? [power] : []));

export function powersOfCall(method: string): AgentPower[] {
  const power = BY_CALL[method in BY_CALL ? method : (method.split('.')[0] ?? '')] ?? null;
  return power === null ? [] : [power];
}
