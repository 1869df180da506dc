import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { isServerKind } from '../traits.ts';
import type { Recipe, RecipeShape } from './schema.ts';

type AttendedHealth = Exclude<NonNullable<Recipe['health']>, { kind: 'idunn' }>;

/** Checks an attended program's recipe: how it is probed, and how its route is confirmed to serve. */
export function checkAttended(document: Document, recipe: Sections<RecipeShape>): readonly ConfigFault[] {
  const { health, service } = recipe;
  if (health === undefined || health.kind === 'idunn') return [];
  return [
    ...checkProbeTiming(document, health),
    ...(service === undefined
      ? []
      : [...checkEndpoint(document, health, service), ...checkRoute(document, health, service)]),
    // The probe command of an image runs inside its container, and ends with it.
    ...(service === undefined || service.image !== undefined || health.kind !== 'command'
      ? []
      : [...checkCommand(document, 'health', health, service), ...checkCommandBesideState(document, recipe)]),
  ];
}

/** The recipe's `[check]` runs beside the program on a copy, and only an attended program runs there. */
export function checkOwnCheck(document: Document, recipe: Sections<RecipeShape>): readonly ConfigFault[] {
  const { check, health, service } = recipe;
  if (check === undefined) return [];
  if (health?.kind === 'idunn' || recipe.static_release !== undefined) {
    const message = '[check] runs on a copy, and a static site or an app that embeds Idunn gets none: use a test step';
    return [faultAt(document, ['check'], 'invalid-value', message)];
  }
  return service === undefined || service.image !== undefined ? [] : checkCommand(document, 'check', check, service);
}

/** Two full probe cycles must fit into the freshness period, so one lost reading does not make the presence stale. */
function checkProbeTiming(
  document: Document,
  { freshness_ms, interval_ms, timeout_ms }: AttendedHealth,
): readonly ConfigFault[] {
  if (2 * (interval_ms + timeout_ms) <= freshness_ms) return [];
  const message =
    `health.freshness_ms: ${freshness_ms} is less than twice interval_ms and timeout_ms together, ` +
    `${2 * (interval_ms + timeout_ms)}`;
  return [faultAt(document, ['health'], 'invalid-value', message)];
}

function checkEndpoint(
  document: Document,
  health: AttendedHealth,
  service: NonNullable<Recipe['service']>,
): readonly ConfigFault[] {
  const faults: ConfigFault[] = [];
  if (health.kind === 'process') {
    // Only a service without a port may go without a probe (F23).
    if (service.image !== undefined && service.protocol === undefined) return [];
    return [faultAt(document, ['health', 'kind'], 'invalid-value', 'health.kind: only for an image without a port')];
  }
  if (health.kind !== 'command' && service.protocol === undefined) {
    const message = `service.protocol is missing: a probe of the kind "${health.kind}" needs an endpoint`;
    faults.push(faultAt(document, ['service'], 'missing-field', message, document.place(['health', 'kind'])));
  }
  if (health.kind === 'http' && health.method === 'HEAD' && health.body !== undefined) {
    faults.push(faultAt(document, ['health', 'body'], 'invalid-value', 'health.body: an answer to HEAD has no body'));
  }
  return faults;
}

/** An HTTP service's route is confirmed by one GET through it, which must return 2xx. */
function checkRoute(
  document: Document,
  health: AttendedHealth,
  service: NonNullable<Recipe['service']>,
): readonly ConfigFault[] {
  const takesRequests = service.protocol === 'http' || service.protocol === 'h2c';
  if (!service.routed || !takesRequests || health.route_path !== undefined) return [];
  // A gRPC server has no page. Any response from it shows that the route works.
  if (service.protocol === 'h2c' && health.kind !== 'http') return [];
  // The same holds for an image whose HEALTHCHECK names no page.
  if (service.image !== undefined && health.kind === 'command') return [];
  const probeConfirmsRoute =
    health.kind === 'http' && health.method !== 'POST' && health.status.some((status) => status >= 200 && status < 300);
  if (probeConfirmsRoute) return [];
  const message =
    'health.route_path is missing: a routed service needs a path by which its route is seen to serve, ' +
    'one that answers GET with 2xx';
  return [faultAt(document, ['health'], 'missing-field', message, document.place(['service', 'routed']))];
}

/** A command may start only what the service itself could start (I11). */
function checkCommand(
  document: Document,
  table: 'health' | 'check',
  { argv: [program] }: NonNullable<Recipe['check']>,
  service: NonNullable<Recipe['service']>,
): readonly ConfigFault[] {
  if (program === undefined) return [];
  const isArtifact = typeof program !== 'string' && program.slot.startsWith('artifact:');
  // A packaged program is a relative path that has a slash, no `.` or `..` segment, and no slash at its end.
  const isPackaged =
    typeof program === 'string' && /^(?!\/)(?!.*(?:^|\/)\.\.?(?:\/|$)).*[^/]$/.test(program) && program.includes('/');
  if (isArtifact || isPackaged || (program === service.interpreter && program !== undefined)) return [];
  const message =
    `${table}.argv: the first argument must be a slot artifact:ID, a path with a slash in the artifact of the ` +
    'service, or its interpreter';
  return [faultAt(document, [table, 'argv', 0], 'invalid-value', message)];
}

/**
 * Refuses a probe command for a program that keeps files (I1). Its fence is the exit of its process tree, but the probe
 * runs outside that tree and could keep writing. A database server is safe, because probe and program share one role
 * and are locked out together.
 */
function checkCommandBesideState(document: Document, { state }: Sections<RecipeShape>): readonly ConfigFault[] {
  if (!Object.hasOwn(document.value, 'state') || state?.store.every(({ kind }) => isServerKind(kind))) return [];
  const message =
    'command probes of a program with state could write to its files unnoticed; use kind = "http", "tcp" or "process"';
  return [faultAt(document, ['health', 'kind'], 'feature-not-yet-supported', message, document.place(['state']))];
}
