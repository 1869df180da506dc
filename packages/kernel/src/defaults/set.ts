// The set of defaults that a recipe or a binding may name. Files rely on it, so a change needs a set with another name.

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

function* ofBinding({ source, secret, route, workload, state }: TomlTable): Defaults {
  for (const [name, table] of Object.entries(tableOf(secret))) {
    if (tableOf(table)['generate'] === true) yield [['secret', name, 'stored'], true];
  }
  const isHttp = route !== undefined && tableOf(route)['protocol'] !== 'tcp';
  if (isHttp) yield [['route', 'trusted_proxies'], []];
  if (tableOf(workload)['driver'] === 'static-release') return;
  yield [['continuity', 'failed_after_ms'], 60_000];
  if (state !== undefined) yield* ofState(tableOf(state));
  if (route !== undefined) yield [['endpoint'], {}];
  if (!isHttp) return;
  yield [['rehearsal', 'replay'], 'stop'];
  yield [['watch', 'roll_back'], true];
  if (tableOf(source)['image'] === undefined) return;
  yield [['deadlines', 'relinquish_ms'], 10_000];
  yield [['deadlines', 'handover_ms'], 20_000];
  yield [['deadlines', 'route_ms'], 60_000];
}

function* ofState(state: TomlTable): Defaults {
  yield [['state', 'backup_schedule'], '0 3 * * *'];
  if (state['backup_schedule'] !== false) yield [['state', 'backup_keep'], 7];
  if (state['backup_on_deploy'] === true) yield [['state', 'backup_in_parts'], true];
  if (state['transition'] === 'migrate') yield [['state', 'require_undo'], true];
}
