// The defaults that depend on what else a file says. Every binding has them, whichever version wrote it.
import { admitsLoopback } from '../private-address.ts';
import { runsContainers } from './project/kind.ts';

/**
 * A recipe with `defaults` of this value is written in the short form. Commits rely on its meaning, so a change needs
 * another name.
 */
export const DEFAULTS_NAME = '2027';

export type TomlTable = Readonly<Record<string, unknown>>;
export type DefaultPath = readonly (string | number)[];
type Defaults = Generator<readonly [DefaultPath, unknown]>;

// The file is not validated yet, so any value may have any type.
const tableOf = (value: unknown): TomlTable => Object(value);
const tablesOf = (value: unknown): readonly TomlTable[] => (Array.isArray(value) ? value.map(tableOf) : []);

/** The defaults that apply to a file as it is written. */
export function* defaultsOf(file: TomlTable): Defaults {
  if (file['schema'] === 'idunn.binding/v1') return yield* ofBinding(file);
  if (file['defaults'] !== DEFAULTS_NAME) return;
  yield* ofSteps(tablesOf(file['step']));
  if (file['service'] !== undefined) yield* ofService(file);
}

function* ofSteps(steps: readonly TomlTable[]): Defaults {
  for (const at of steps.keys()) {
    yield [['step', at, 'profile'], 'build'];
    yield [['step', at, 'timeout_ms'], 1_800_000];
  }
  const programs = steps.filter(({ profile = 'build' }) => profile === 'build').map(({ argv }) => tableOf(argv)[0]);
  if (programs.length > 0) yield [['runner', 'build', 'programs'], [...new Set(programs)]];
}

function* ofService({ service, health }: TomlTable): Defaults {
  const { image, routed } = tableOf(service);
  if (image === undefined) {
    yield [['artifact'], [{ id: 'app', path: '.', kind: 'directory' }]];
    yield [['service', 'artifact'], 'app'];
  }
  if (tableOf(image)['dockerfile'] !== undefined) yield [['service', 'image', 'seal'], 'layers'];
  yield [['service', 'routed'], true];
  if (routed !== false) yield [['service', 'protocol'], 'http'];
  if (health === undefined) return;
  yield [['health', 'kind'], 'http'];
  yield [['health', 'freshness_ms'], 90_000];
}

function* ofBinding(file: TomlTable): Defaults {
  const { source, secret, route, workload, state } = file;
  for (const [name, table] of Object.entries(tableOf(secret))) {
    if (tableOf(table)['generate'] === true) yield [['secret', name, 'stored'], true];
  }
  const isSite = tableOf(workload)['driver'] === 'static-release';
  if (route !== undefined && !isSite && !runsContainers(file)) yield [['endpoint'], {}];
  // An added server is backed up and watched with its app.
  if (tableOf(source)['server'] !== undefined) return;
  const isHttp = route !== undefined && tableOf(route)['protocol'] !== 'tcp';
  if (isHttp && !mayBeBehindLocalProxy(file)) yield [['route', 'trusted_proxies'], []];
  if (isSite) return;
  // The data of a preview or a staging is a copy.
  if (state !== undefined && (file['preview_of'] ?? file['staging_of']) === undefined) yield* ofBackups(tableOf(state));
  if (isHttp) yield [['rehearsal', 'replay'], 'stop'];
  if (isHttp) yield [['watch', 'roll_back'], true];
  // A project is not restarted for an error on `/`, because its databases would restart too.
  if (runsContainers(file)) return;
  yield [['continuity', 'failed_after_ms'], 60_000];
  const backsUp = tableOf(state)['backup_on_deploy'] === true;
  if (backsUp) yield [['state', 'backup_in_parts'], true];
  if (backsUp || tableOf(state)['transition'] === 'migrate') yield [['state', 'require_undo'], true];
  if (!isHttp || tableOf(source)['image'] === undefined) return;
  yield [['deadlines', 'relinquish_ms'], 10_000];
  yield [['deadlines', 'handover_ms'], 20_000];
  yield [['deadlines', 'route_ms'], 60_000];
}

function* ofBackups(state: TomlTable): Defaults {
  yield [['state', 'backup_schedule'], '0 3 * * *'];
  if (state['backup_schedule'] !== false) yield [['state', 'backup_keep'], 7];
}

/**
 * Visitors reach a route on loopback only through a proxy on this machine, and a project often keeps the proxy that it
 * had under Docker. Without its headers, the app would take every visitor for a local client. Version 0.3.0 wrote
 * `defaults` in place of `trusted_proxies = []`, and such a route must not become more open.
 */
function mayBeBehindLocalProxy(file: TomlTable): boolean {
  const { route, compose, defaults } = file;
  if (defaults !== undefined) return false;
  if (!runsContainers(file)) return isOnLoopback(tableOf(route));
  const websites = [route, ...Object.values(tableOf(tableOf(compose)['websites']))].map(tableOf);
  const lists = websites.flatMap(({ allow }) => (Array.isArray(allow) ? [allow.map(String)] : []));
  // A tunnel's visitors could claim an allowed address, so a public website with a list believes nobody. But if a list
  // admits loopback, only the header keeps a proxy's visitors out.
  return lists.length === 0 || lists.some(admitsLoopback) || websites.some(isOnLoopback);
}

function isOnLoopback({ listen }: TomlTable): boolean {
  const { host = '127.0.0.1' } = tableOf(listen);
  return /^(?:127\.|::1$|localhost$)/.test(String(host));
}
