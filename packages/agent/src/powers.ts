import type { AgentPower, Feature } from '@idunn/config';
import { byServerKind, SERVER_STORE_KINDS } from '@idunn/kernel/server-kinds';

/** The powers that the agent needs for a feature. */
const BY_FEATURE: Readonly<Partial<Record<Feature, readonly AgentPower[]>>> = {
  systemd: ['systemd'],
  nomad: ['nomad'],
  container: ['containers'],
  'container-steps': ['containers'],
  dockerfile: ['containers'],
  tools: ['tools'],
  server: ['tools'],
  backup: ['backups', 'restore'],
  offsite: ['offsite'],
  exec: ['exec'],
  export: ['export'],
  // Each deployment takes a snapshot, and a failed one may restore it.
  compose: ['compose', 'uploads', 'migrations', 'backups', 'restore'],
  contracts: ['contracts'],
  push: ['uploads'],
  prebuilt: ['uploads'],
  compiled: ['compile'],
  // A migration begins with a backup, and a failed one ends with a restore.
  migration: ['migrations', 'backups', 'restore'],
  // With a store in a server, every deployment rehearses on a dump, also without a migration.
  ...byServerKind(SERVER_STORE_KINDS, (): readonly AgentPower[] => ['migrations', 'backups', 'restore']),
  'stored-secret': ['secrets'],
  route: ['route'],
  acme: ['acme'],
  firewall: ['firewall'],
  haproxy: ['haproxy'],
  nginx: ['nginx'],
  static: ['static'],
};

/** The power that a call needs, by `PORT.METHOD` or, for all other calls of a port, by `PORT`. */
const BY_CALL: Readonly<Record<string, AgentPower>> = {
  route: 'route',
  routeSettings: 'route',
  traffic: 'route',
  'traffic.tryFirewall': 'firewall',
  forwarding: 'route',
  certificates: 'acme',
  site: 'static',
  contracts: 'contracts',
  keys: 'keys',
  exec: 'exec',
  // A look shows the service's data to the operator, as a command beside the service could.
  looks: 'exec',
  backups: 'backups',
  'backups.read': 'offsite',
  'backups.write': 'restore',
  'backups.upload': 'restore',
  'backups.browse': 'restore',
  'backups.copyPath': 'restore',
  'backups.secretsIn': 'restore',
  changes: 'restore',
  'changes.images': 'backups',
  'changes.snapshot': 'backups',
  'changes.cut': 'offsite',
  'changes.read': 'offsite',
  'certificates.send': 'offsite',
  restore: 'restore',
  migration: 'migrations',
  // A replay changes only a copy, so it needs no `migrations` power. A plan with a migration needs that power anyway,
  // through `BY_FEATURE`.
  'migration.inspect': 'route',
  'migration.replay': 'route',
  tools: 'tools',
  'servers.redisWrites': 'route',
  'servers.placeSnapshot': 'backups',
  projects: 'compose',
  containers: 'compose',
  secrets: 'secrets',
  transfers: 'uploads',
  'transfers.download': 'export',
  'transfers.image': 'export',
  // A scrub runs the operator's command on the service's data and returns the result, so it counts as `exec`.
  'transfers.scrubbed': 'exec',
};

/**
 * The methods of each port that need no power. They only watch or end what a power began. If they needed that power,
 * nobody could take a target down or remove it after the owner had withdrawn the power.
 */
const FREE: Readonly<Record<string, readonly string[]>> = {
  route: ['read', 'open', 'openOlderThan', 'switchReport', 'tally', 'release', 'shun', 'drain', 'remove'],
  traffic: ['checks', 'portAccess', 'hidingPorts'],
  forwarding: ['end'],
  certificates: ['names', 'read', 'remove'],
  site: ['link', 'served', 'isRouted', 'withdraw', 'prune'],
  keys: ['retire'],
  containers: ['status', 'usage', 'writes'],
  backups: ['discard'],
  changes: ['end'],
  migration: ['revoke'],
};

export const powersOfFeature = (feature: Feature): readonly AgentPower[] => BY_FEATURE[feature] ?? [];

export function powersOfCall(method: string): AgentPower[] {
  const [port = '', name = ''] = method.split('.');
  const power = BY_CALL[method] ?? BY_CALL[port];
  if (power === undefined || FREE[port]?.includes(name) === true) return [];
  // These calls read and write files as root, with any owner and mode. Only `compose` grants that much.
  return port === 'changes' ? ['compose', power] : [power];
}
