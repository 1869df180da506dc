import type { AgentPower, Feature } from '@idunn/release';

/** The powers that the agent needs to build or start something with a feature. */
const BY_FEATURE: Readonly<Partial<Record<Feature, readonly AgentPower[]>>> = {
  systemd: ['systemd'],
  nomad: ['nomad'],
  container: ['containers'],
  'container-steps': ['containers'],
  contracts: ['contracts'],
  push: ['uploads'],
  prebuilt: ['uploads'],
  compiled: ['compile'],
  // A migration begins with a backup, and a failed one ends with a restore.
  migration: ['migrations', 'backups', 'restore'],
  'stored-secret': ['secrets'],
  route: ['route'],
  acme: ['acme'],
  firewall: ['firewall'],
  haproxy: ['haproxy'],
  nginx: ['nginx'],
  static: ['static'],
};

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

export const powersOfFeature = (feature: Feature): readonly AgentPower[] => BY_FEATURE[feature] ?? [];

export function powersOfCall(method: string): AgentPower[] {
  const power = BY_CALL[method in BY_CALL ? method : (method.split('.')[0] ?? '')] ?? null;
  return power === null ? [] : [power];
}
