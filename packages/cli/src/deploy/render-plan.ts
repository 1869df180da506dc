import type { AnyPlanAnswer, PlanAnswer, StaticPlanAnswer } from '@idunn/client';
import { backupText, fileWritersText, writersText } from '@idunn/client/database-words';
import { namespaceOf } from '@idunn/client/words';
import { SERVERS } from '@idunn/kernel';
import { IMAGE_LAYERS_PATH, projectOf, serverStoreOf, traitsOf } from '@idunn/schemas/traits';
import { warningLines } from '../follow/outcome.ts';
import { openRequestsOf } from '../follow/requests.ts';
import { graphRows } from '../graph/render.ts';
import { projectRows, websitePlanRows } from '../project/plan-rows.ts';
import { bytes, duration, plural, short } from '../render/format.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';
import { policyRows } from '../rollouts/render.ts';
import { credentialOf, secretOf } from '../secrets/render.ts';

/** The origin of a commit that was pushed with `--from`. */
export const PUSHED = 'idunn:pushed';
export const IMAGE = 'idunn:image';

/** The human-readable plan: what would run, with which grants, and how it would be rolled out. */
export function renderPlan(plan: AnyPlanAnswer, style: Style): string[] {
  const { source } = plan;
  const from = source.origin === PUSHED ? ', pushed from a clone' : ` of ${source.ref} from ${source.origin}`;
  const rows: [string, string][] = [
    ...placeRows(plan),
    [source.origin === IMAGE ? 'image' : 'source', `${short(source.commit)}${source.files ? ` ${source.ref}` : from}`],
    ...(source.credentials ?? []).map((secret): [string, string] => ['read with', credentialOf(secret)]),
    ...runRows(plan),
    ...rootRows(plan),
    ...policyRows(plan.policy),
  ];
  return [
    `plan for ${style.bold(plan.target)}; nothing was deployed`,
    ...table(rows.map(([name, text]) => [`  ${style.dim(name)}`, text])),
    ...warningLines(plan, style),
  ];
}

function recipeRows(plan: AnyPlanAnswer): [string, string][] {
  const { source } = plan;
  return [
    ...(plan.package ? [['package', `${plan.package.digest}; no step runs here`] satisfies [string, string]] : []),
    ['recipe', `${source.recipePath} ${short(source.recipeDigest)}`],
    ...(plan.tools ?? []).map(({ name, asked, version, digest }): [string, string] => [
      'tool',
      `${name} ${version} ${short(digest)}${`${version}.`.startsWith(`${asked}.`) ? '' : `, the nearest to ${asked}`}`,
    ]),
    ...plan.inputs.map((input): [string, string] => ['input', `${input.id} ${short(input.sha256)} ${input.url}`]),
    ...plan.steps.map((step): [string, string] => [
      step.stage,
      `${step.id}: ${step.argv.join(' ')} (${step.profile}, at most ${duration(step.timeoutMs)})`,
    ]),
    ...Object.entries(plan.runners).flatMap(([profile, runner]): [string, string][] =>
      runner.kind === 'bubblewrap' ? [['sandbox', `the steps of ${profile} reach ${reachOf(runner.network)}`]] : [],
    ),
    ...plan.steps.flatMap(({ id, cache }): [string, string][] =>
      cache === undefined ? [] : [['cache', `${id}: ${cacheText(cache)}`]],
    ),
    ...plan.artifacts.map((artifact): [string, string] => [
      'artifact',
      `${artifact.id}: ${artifact.kind} ${artifact.path}`,
    ]),
    ...prebuiltRows(plan, short),
    ...(plan.schema === 'idunn.plan/v1' ? serviceRows(plan) : siteRows(plan)),
  ];
}

function reachOf(network: Extract<AnyPlanAnswer['runners'][string], { kind: 'bubblewrap' }>['network']): string {
  const listed = new Set(network?.hosts.map(({ host, port }) => `${host}:${port}`));
  return [...(network?.preview?.isOpen ? ['public hosts'] : []), ...listed].join(', ') || 'no host';
}

function projectRunRows(plan: PlanAnswer): [string, string][] {
  const { launch, route, rehearsal } = plan;
  return [
    ...launch.secrets.map((secret): [string, string] => ['secret', secretOf(secret)]),
    ...upcomingRows(plan),
    ...(plan.stateChange?.refusal ? stateChangeRows(plan) : []),
    ['route', route === null ? 'none' : routeText(route, plan.waits?.holdMs ?? route.holdMs)],
    ...websitePlanRows(plan),
    ['health', healthOf(plan)],
    ...(rehearsal === null ? [] : [['rehearsal', rehearsalText(rehearsal, plan)] satisfies [string, string]]),
    ['rollout', `only the containers that change are replaced; ${openRequestsOf(plan)}`],
  ];
}

function runRows(plan: AnyPlanAnswer): [string, string][] {
  if (plan.schema !== 'idunn.plan/v1') return recipeRows(plan);
  const project = projectOf(plan.launch);
  return project === null ? recipeRows(plan) : [...projectRows(project, plan), ...projectRunRows(plan)];
}

function placeRows(plan: AnyPlanAnswer): [string, string][] {
  const namespace = namespaceOf(plan);
  if (namespace !== null) return [['cluster', `${plan.machine}, namespace ${namespace}; the daemon’s machine builds`]];
  return plan.machine === 'local' ? [] : [['machine', `${plan.machine}: it builds, and the paths are there`]];
}

export const rootRows = ({ roots = {} }: Pick<AnyPlanAnswer, 'roots'>): [string, string][] =>
  Object.entries(roots).map(([kind, folder]) => ['root', `${kind}: ${folder}`]);

function grantRows(plan: AnyPlanAnswer): [string, string][] {
  return [
    ...Object.entries(plan.runners).flatMap(([profile, { secrets = [] }]) =>
      secrets.map((secret): [string, string] => ['secret', `${secretOf(secret)}, for the steps of ${profile}`]),
    ),
    ...(plan.unasked ?? []).map((name): [string, string] => [
      'not given',
      `${name}: the binding has it, the recipe does not ask for it`,
    ]),
  ];
}

function serviceRows(plan: PlanAnswer): [string, string][] {
  const { launch, state, route, deadlines } = plan;
  const describeRoute = namespaceOf(plan) === null ? routeText : clusterRouteText;
  return [
    ['program', programOf(launch)],
    ...(launch.cwd === undefined ? [] : [['runs in', packaged(launch.cwd)] satisfies [string, string]]),
    ...(launch.writable?.scratch ?? []).map((path): [string, string] => ['scratch', path]),
    ...(launch.companions ?? []).map((one): [string, string] => ['process', companionText(one)]),
    ...(launch.jobs ?? []).map((one): [string, string] => ['job', jobText(one)]),
    ...upcomingRows(plan),
    ...(launch.compiled ?? []).map((one): [string, string] => ['compiled', `${packaged(one)}: ${one.args.join(' ')}`]),
    ...(plan.contracts ?? []).map((one): [string, string] => ['contract', `${one.id}: ${one.kind} ${packaged(one)}`]),
    ...launch.secrets.map((secret): [string, string] => ['secret', secretOf(secret)]),
    ...(launch.linuxCapabilities ?? []).map((name): [string, string] => ['grant', `cap:${name}`]),
    ...grantRows(plan),
    ['data', state === null ? 'none' : `${state.stateId} (${state.schema}) in ${state.root}`],
    ...(state?.stores ?? []).map((store): [string, string] => ['store', `${store.id}: ${store.kind} ${store.path}`]),
    ...serverRows(plan),
    ...(launch.writable?.mounts ?? []).map(({ store, path }): [string, string] => ['mount', `${store} at ${path}`]),
    ...transitionRows(plan),
    ...stateChangeRows(plan),
    ['route', route === null ? 'none' : describeRoute(route, plan.waits?.holdMs ?? route.holdMs)],
    ...(plan.replicas === undefined ? [] : [['replicas', String(plan.replicas)] satisfies [string, string]]),
    ...graphRows(plan),
    ['start', startOf(plan)],
    ['health', healthOf(plan)],
    ...(plan.rehearsal === null ? [] : [['rehearsal', rehearsalText(plan.rehearsal, plan)] satisfies [string, string]]),
    ['rollout', `${strategyText(plan)}switch within ${duration(deadlines.handoverMs)}, ${openRequestsOf(plan)}`],
  ];
}

function siteRows(plan: StaticPlanAnswer): [string, string][] {
  const { artifact, releaseRoot, currentLink, carry, fallback, keepAssetsMs, dotfiles = [], headers = [] } = plan.site;
  const served = `${currentLink}/${artifact}`;
  const rows: ([string, string] | null)[] = [
    ['releases', `in ${releaseRoot}; ${plan.retainReleases} are kept`],
    ['serves', served],
    carry === null ? null : ['carries', `${carry.source} as ${carry.destination}`],
    fallback === null ? null : ['fallback', `${fallback}, for a page that has no file`],
    dotfiles.length === 0 ? null : ['dotfiles', `${dotfiles.join(', ')} served`],
    ...headers.map(({ path, values }): [string, string] => ['headers', `${path}: ${Object.keys(values).join(', ')}`]),
    ['route', plan.route === null ? `none; point your web server at ${served}` : routeText(plan.route)],
    plan.route === null ? null : ['old assets', `served for ${longTime(keepAssetsMs)} after a switch`],
  ];
  return [...grantRows(plan), ...rows.filter((row) => row !== null)];
}

const HOUR_MS = 3_600_000;
const longTime = (ms: number): string => (ms % HOUR_MS === 0 ? `${ms / HOUR_MS} h` : duration(ms));

/** Who supplied each artifact of a prebuilt target. */
export function prebuiltRows(
  { prebuilt, artifacts, source }: AnyPlanAnswer,
  shown: (digest: string) => string,
): [string, string][] {
  return artifacts.flatMap(({ id, from, path }): [string, string][] => {
    // The layers get no row of their own, because they come with a prebuilt image's archive.
    if (prebuilt === undefined || from !== undefined || path === IMAGE_LAYERS_PATH) return [];
    const one = prebuilt.artifacts.find((brought) => brought.id === id);
    const build = source.authorization?.build ?? null;
    if (prebuilt.artifacts.length === 0 && build !== null) {
      return [['prebuilt', `${id}: taken from the authorized build ${shown(build)}; not built here`]];
    }
    if (one === undefined) return [['prebuilt', `${id}: not brought; idunn up needs --artifact ${id}=…`]];
    const origin = one.url === null ? `uploaded by ${one.broughtBy}` : `from ${one.url}, named by ${one.broughtBy}`;
    return [['prebuilt', `${id}: ${shown(one.sha256)} ${origin}; not built by Idunn`]];
  });
}

const cacheText = ({ inputs, outputs }: NonNullable<PlanAnswer['steps'][number]['cache']>): string =>
  `makes ${outputs.join(', ')} from ${inputs.join(', ') || 'no file'}; reused while nothing of it changes`;

/** Names the rollout strategy. The text is empty for the default, which the `start` row already describes. */
const strategyText = ({ rollout }: PlanAnswer): string =>
  rollout.strategy === 'stop-then-start' ? `${rollout.strategy} (${rollout.reason}), ` : '';

type Interpreter = Extract<PlanAnswer['launch']['program'], { kind: 'interpreter' }>;

const interpreterText = (program: Interpreter): string =>
  program.origin === 'host' ? `${program.path} (host)` : 'the release’s interpreter';

/** How the program uses its lease. This determines what a deployment costs. */
export function startOf({ health, state }: PlanAnswer): string {
  if (health.kind === 'idunn') return 'uses the SDK: it checks its lease at every write';
  const { hasServer, hasFiles, mayOverlap: overlap, sharesFiles } = traitsOf(state);
  if (sharesFiles) return `overlapping: ${fileWritersText(true)}`;
  const writers = writersText({ overlap, hasFiles, kind: serverStoreOf(state)?.kind });
  if (hasServer) return `${overlap ? 'overlapping' : 'one at a time'}: ${writers}`;
  return state === null
    ? 'overlapping: old and new run side by side'
    : 'one at a time: it starts after the old process has exited';
}

/** A Compose project accepts hundreds of statuses, so a long range from 200 is shown as `below N`. */
const statusText = (statuses: readonly number[]): string =>
  statuses.length >= 100 && statuses.every((status, index) => status === 200 + index)
    ? `below ${200 + statuses.length}`
    : statuses.join(' or ');

export function healthOf({ health, state }: PlanAnswer): string {
  if (health.kind === 'idunn') return `its own signed heartbeat${health.path === null ? '' : `, and ${health.path}`}`;
  const { probe, intervalMs, timeoutMs, successes, failures } = health;
  if (probe.kind === 'process' && state?.project) return 'the containers run, and pass their own health checks';
  if (probe.kind === 'process') return 'no check: Idunn sees only that it runs';
  const check = {
    http: () => (probe.kind === 'http' ? `${probe.method} ${probe.path} answers ${statusText(probe.statuses)}` : ''),
    tcp: () => 'a connection is accepted',
    command: () => 'a command exits with 0',
  }[probe.kind]();
  return (
    `${check}, checked every ${duration(intervalMs)} for at most ${duration(timeoutMs)}; healthy after ${successes} ` +
    `in a row, unhealthy after ${failures}`
  );
}

const rehearsalText = (
  { timeoutMs, copyLimitBytes, network }: NonNullable<PlanAnswer['rehearsal']>,
  { waits, health }: PlanAnswer,
): string =>
  `on a copy of the data of at most ${bytes(copyLimitBytes)}, ` +
  `${health.kind === 'attended' && health.probe.kind === 'process' ? 'running' : 'healthy'} ` +
  `within ${duration(waits?.rehearsalMs ?? timeoutMs)}` +
  (network ? ', with the network' : '');

function jobText(job: NonNullable<PlanAnswer['launch']['jobs']>[number]): string {
  const { id, args, schedule, overlap, timeoutMs } = job;
  const words = args.length === 0 ? '' : ` with ${args.map(wordOf).join(' ')}`;
  const when = `at ${schedule.cron} (${schedule.timeZone}), overlap ${overlap}, for at most ${duration(timeoutMs)}`;
  return `${id}: ${programOf(job)}${words}; ${when}`;
}

/**
 * Lists the next runs of jobs and backups, with the weekday and in the time zone in which the user wrote the schedule.
 */
export const upcomingRows = ({ upcoming = [] }: Pick<PlanAnswer, 'upcoming'>): [string, string][] =>
  upcoming.map(({ job, cron, timeZone, times }) => {
    const local = times.map((time) => {
      const weekday = new Date(time).toLocaleString('en-US', { timeZone, weekday: 'short' });
      return `${weekday} ${new Date(time).toLocaleString('sv-SE', { timeZone }).replace(/:00$/, '')}`;
    });
    const next = `${local.join(', ')} (${timeZone})`;
    return job === null ? ['backup', `at ${cron}; next ${next}`] : ['next runs', `${job}: ${next}`];
  });

function serverRows({ state }: PlanAnswer): [string, string][] {
  const server = serverStoreOf(state);
  if (state === null || server === undefined) return [];
  const { id, kind, secret, pooler, variables } = server;
  const login = `login in ${Object.keys(variables).join(', ')}${pooler === undefined ? '' : `, through ${pooler}`}`;
  return [
    ['store', `${id}: ${SERVERS[kind].title} database ${state.stateId}; ${login}`],
    ['secret', `${secretOf(secret)}, for Idunn alone`],
  ];
}

function transitionRows({ transition, state }: PlanAnswer): [string, string][] {
  if (transition === undefined) return [];
  const { kind, migrations, everyRelease, permitsIrreversible } = transition;
  const rows = migrations.map(({ from, to, run, reversible, timeoutMs }, index): [string, string] => {
    const isEveryRelease = index === everyRelease;
    const when = isEveryRelease ? 'every new release' : `${from.join(' or ')} to ${to}`;
    if (!isEveryRelease && kind !== 'migrate') return ['migration', `${when}: not permitted (state.transition)`];
    if (!reversible && !permitsIrreversible) return ['migration', `${when}: not permitted (state.irreversible_cut)`];
    const words = run === null || run.args.length === 0 ? '' : ` with ${run.args.map(wordOf).join(' ')}`;
    const how = run === null ? 'the service itself' : `${programOf(run)}${words}, for at most ${duration(timeoutMs)}`;
    if (isEveryRelease && transition.releaseCommand === true)
      return ['release command', `${backupText(state, true)}, then ${how}${unlessIdle(transition)}`];
    return [
      'migration',
      `${when}: ${backupText(state, isEveryRelease)}, then ${how}; ${reversible ? 'reversible' : 'irreversible'}`,
    ];
  });
  return kind === 'fresh-root' ? [...rows, ['new schema', 'data of another schema is set aside']] : rows;
}

const unlessIdle = (transition: PlanAnswer['transition']): string =>
  transition?.skipsIfUnchanged ? '; neither if it changes nothing on a copy' : '';

/** What this deployment would do to the current state. */
export function stateChangeRows(
  plan: Pick<PlanAnswer, 'stateChange' | 'transition'> & Partial<Pick<PlanAnswer, 'state'>>,
): [string, string][] {
  const { stateChange, transition, state } = plan;
  if (stateChange === undefined) return [];
  const { migration, refusal } = stateChange;
  if (refusal !== null) return [['this time', `refused, ${refusal.code}: ${refusal.reason} ${refusal.remedy}`]];
  if (migration === null) return [['this time', 'no migration runs']];
  const { kind, from, to, migrations } = migration;
  if (kind === 'fresh-root') return [['this time', `the data of ${from} is set aside; ${to} begins empty`]];
  const isCommand = transition?.releaseCommand === true && from === to && migrations.length === 1;
  if (isCommand)
    return [['this time', `${backupText(state, true)}, then the release command${unlessIdle(transition)}`]];
  const schemas = from === to ? `on ${to}` : `from ${from} to ${to}`;
  return [
    ['this time', `${backupText(state, from === to)}, then ${plural(migrations.length, 'migration')} ${schemas}`],
  ];
}

function companionText(companion: NonNullable<PlanAnswer['launch']['companions']>[number]): string {
  const { name, args, settleMs, onExit } = companion;
  const words = args.length === 0 ? '' : ` with ${args.map(wordOf).join(' ')}`;
  const restarted = onExit === 'restart-target' ? 'the service' : 'it alone';
  return `${name}: ${programOf(companion)}${words}; must run ${duration(settleMs)}; if it ends, ${restarted} restarts`;
}

export function programOf({ program, becomes }: Pick<PlanAnswer['launch'], 'program' | 'becomes'>): string {
  return becomes === undefined ? startedBy(program) : `${startedBy(program)}, which turns into ${startedBy(becomes)}`;
}

type Word = PlanAnswer['launch']['args'][number];

/** An argument as a user would write it, with its placeholders in braces. */
export function wordOf(word: Word): string {
  if ('parts' in word) return word.parts.map(wordOf).join('');
  return 'literal' in word ? word.literal : `{${word.slot}}`;
}

function startedBy(program: PlanAnswer['launch']['program']): string {
  if (program.kind === 'artifact') return packaged(program);
  if (program.kind === 'image') {
    const { image, entrypoint } = program;
    const named = typeof image === 'string' ? `image ${image}` : `the image in artifact ${image.artifact}`;
    return entrypoint === undefined || entrypoint.length === 0 ? named : `${entrypoint.join(' ')} of ${named}`;
  }
  const { args = [], module } = program;
  const words = [...args, ...(module === undefined ? [] : [{ literal: module }])].map(wordOf);
  return `${[interpreterText(program), ...words].join(' ')} runs ${packaged(program.entry)}`;
}

/** Names a file of an artifact. The path is empty if the artifact is a single file. */
const packaged = ({ artifact, path }: { artifact: string; path: string }): string =>
  path === '' ? `artifact ${artifact}` : `${path} of artifact ${artifact}`;

function clusterRouteText({ listen, names, prefixes = [], tls }: NonNullable<PlanAnswer['route']>): string {
  const matched = [...names, ...prefixes].join(', ');
  const ingress = matched === '' ? 'only inside the cluster; route.names adds an Ingress' : `an Ingress for ${matched}`;
  const https = tls === null ? '' : ', certificates by cert-manager; only the ingress controller redirects to https';
  return `the Service ${listen.host}:${listen.port}, ${ingress}${https}`;
}

function routeText(route: NonNullable<PlanAnswer['route']>, holdMs = route.holdMs): string {
  const { name, listen, prefixes, stripPrefix, sticky, serviceProtocol, tls, limits = {} } = route;
  return [
    `${name} on ${listen.host}:${listen.port}`,
    ...(prefixes === undefined ? [] : [`under ${prefixes.join(' and ')}${stripPrefix ? ' (stripped)' : ''}`]),
    ...(route.password === undefined ? [] : ['with a password']),
    ...(route.login === undefined ? [] : ['with a login']),
    ...(route.allow === undefined ? [] : [`only for ${route.allow.join(' and ')}`]),
    ...(sticky === undefined ? [] : [`sticky by ${sticky}`]),
    `requests wait at most ${duration(holdMs)}`,
    ...(tls?.acme === true ? ['certificates by ACME'] : []),
    ...(serviceProtocol === undefined ? [] : ['HTTP/2 to the service']),
    ...(limits.bodyBytes === undefined ? [] : [`bodies up to ${bytes(limits.bodyBytes)}`]),
    ...(limits.firstByteMs === undefined ? [] : [`first byte within ${duration(limits.firstByteMs)}`]),
    ...(limits.connections === undefined ? [] : [`at most ${plural(limits.connections, 'connection')}`]),
  ].join(', ');
}
