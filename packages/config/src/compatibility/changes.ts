// Lists the changes in Idunn's behaviour since an earlier release that affect a given service.
import { parseServer, SERVERS } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import { isStaticBinding } from '../binding/static.ts';
import { runtimeHas } from '../combinations/runtimes.ts';
import type { AnyPlan } from '../model/site.ts';
import { isWasmtime } from '../plan/component.ts';
import { explicitWaits } from '../plan/waits.ts';
import { projectProtections } from '../project/new-protections.ts';
import { restrictsBothDays } from '../schedule/schedule.ts';
import { gainedDefaults, lostDefaults } from './new-defaults.ts';
import { schedulesOf } from './warnings.ts';

/** The releases of Idunn, oldest first. Three call themselves 0.1.0 and two 0.2.0, so each is named by its commit. */
const RELEASES = ['a3f8b42', '56900372', '5ad3813b', '53424c07', '6cc5d56c', 'a39c0851'] as const;

type Binding = BindingDocument['binding'];
type Changes = (bound: BindingDocument, live: AnyPlan | null) => readonly (string | false)[];

/** What changed after each release, for the services that it concerns. The changelog has the same lists. */
const CHANGED_AFTER: Readonly<Record<(typeof RELEASES)[number], Changes>> = {
  a3f8b42: ({ binding: { route, workload } }) => [
    route?.tls !== undefined && route.tls.http2 === undefined && 'TLS offers HTTP/2, unless route.tls.http2 = false.',
    route?.protocol === 'http' && 'Requests for a dead app get 503 instead of 502.',
    workload.alternate_user !== undefined && 'Its two users no longer share files outside the stores.',
  ],
  '56900372': (bound, live) => {
    const { route, state, workload } = bound.binding;
    const isRouted = route?.driver === 'router' && live?.launch !== undefined;
    const isConfined = workload.driver === 'systemd' || workload.driver === 'nomad';
    const health = live?.launch === undefined ? undefined : live.health;
    return [
      ...schedulesOf(bound.binding, live).map(
        ([name, { cron }]) => restrictsBothDays(cron) && `${name}: "${cron}" needs both day and weekday to match.`,
      ),
      ...explicitWaits(bound).map((setting) => `${setting} counts as unset until the next deployment.`),
      isRouted &&
        !Object.hasOwn(bound.document.value['route'] ?? {}, 'hold_ms') &&
        'Requests wait 2 to 10 minutes for a deployment, unless you set route.hold_ms.',
      hasAccessLog(route) &&
        route?.access_log === undefined &&
        'The router keeps an access log, unless route.access_log = false.',
      state !== undefined && 'If its data is missing, it no longer starts empty.',
      workload.driver === 'systemd' && 'Its output moves from journalctl -u UNIT to journalctl -t SERVICE.',
      isConfined &&
        health !== undefined &&
        health.kind !== 'idunn' &&
        health.probe.kind === 'command' &&
        'Its health check command runs within its confinement.',
    ];
  },
  '5ad3813b': ({ binding }, live) => {
    const { interpreter, node, source } = binding;
    return [
      'Idunn cancels builds, rehearsals and backups that leave less than about 64 MiB of a disk or 96 MiB of memory. ' +
        'If that happens, free disk space or add swap.',
      'Builds, rehearsals and backups get a lower CPU priority than services, so they take longer on a busy server. ' +
        'Waiting for CPU does not count against their time limits.',
      isReplayed(binding, live) &&
        'A deployment replays recent GET requests on a copy, which needs memory. rehearsal.replay = "off" ends that.',
      hasTestRestores(binding) &&
        'Each week Idunn starts it on a copy of a backup, which needs room. state.backup_try_days = 0 ends that.',
      hasDockerfile(binding) && 'Its Dockerfile is built once more without the old layers.',
      source.package !== undefined && 'A package for another CPU architecture is refused.',
      live?.prebuilt !== undefined && 'An imported build for another CPU architecture is refused.',
      live?.launch !== undefined &&
        live.graph?.dependencies.some(({ provider }) => provider !== null) === true &&
        'A deployment also waits for the required providers of its providers.',
      node !== 'local' &&
        'If its agent.toml has replaces, it does not start while a timer, socket or task could run the old program.',
      Object.entries(interpreter).some(([name, grant]) => isWasmtime(name, grant)) &&
        'wasmtime gets other directories, the network or precompiled files only by allowed_options in the binding.',
    ];
  },
  '53424c07': ({ binding }, live) => [
    (binding.state !== undefined || isReplayed(binding, live)) &&
      'Rehearsals, replays, scrubs and test restores no longer reach the machine’s Unix sockets and named pipes, ' +
        '/run, /tmp, the fleet’s directories or other services’ data. If the app needs one to start, ' +
        'rehearsal.network = true allows that in its rehearsal, and ends its replays.',
    serverChange(binding),
    hasDockerfile(binding) &&
      'On Docker, BuildKit builds its Dockerfile where the binding allows that, the first time without the old layers.',
  ],
  '6cc5d56c': ({ binding }) => [
    runtimeHas(binding.workload, 'keeps-images') &&
      'Its backups now hold the images that no registry has, and idunn up deploys a tag that you have moved.',
    (runtimeHas(binding.workload, 'keeps-images') || hasDockerfile(binding)) &&
      'Idunn prunes Docker’s whole build cache to a tenth of the disk, unless daemon.json has builder.gc. ' +
        'containers.build_cache_bytes in fleet.toml or agent.toml sets another size, and false ends that.',
    hasProcessMemoryLimit(binding) &&
      'From its next start or build, a process under memory_bytes may use at most as much swap again. ' +
        'If it needs more, raise that limit.',
  ],
  a39c0851: (bound, live) => [
    ...gainedDefaults(bound),
    isCompared(bound.binding, live) &&
      'Vanished pages, lost data or a crash on the copy stop a deployment, unless rehearsal.compare = "warn".',
    isReplayed(bound.binding, live) &&
      bound.binding.rehearsal.logged_in === undefined &&
      'The router keeps a few logged-in requests in memory for the replay, unless rehearsal.logged_in = false.',
    bound.binding.state !== undefined &&
      bound.binding.source.server === undefined &&
      bound.binding.rehearsal.compare === 'stop' &&
      'A version that empties a table or a folder on the copy waits for --accept loss:NAME.',
    bound.binding.workload.mount.some(({ writable }) => writable) &&
      'No backup holds its writable mounts, so its next new version asks about data there (--accept no-backup:PATH).',
    ...projectProtections(bound.binding, live),
  ],
};

function serverChange({ source, target }: Binding): string | false {
  const server = parseServer(source.server);
  const byStore = {
    postgres: false,
    mysql: `Run idunn up ${target} once. The server then knows time zones by name, and runs its scheduled events.`,
    none: 'If its app has no other data, it is now backed up every day, and the last 7 backups are kept.',
  } as const;
  return server !== null && byStore[SERVERS[server.kind].store ?? 'none'];
}

const hasDockerfile = ({ runner }: Binding): boolean => Object.values(runner).some(({ kind }) => kind === 'dockerfile');

const hasAccessLog = (route: Binding['route']): boolean =>
  route?.driver === 'router' && route.protocol === 'http' && route.access_log !== false;

function isReplayed({ route, rehearsal, workload }: Binding, live: AnyPlan | null): boolean {
  const runsOnCopy = !isStaticBinding({ workload }) && (live?.launch === undefined || live.health.kind !== 'idunn');
  return hasAccessLog(route) && runsOnCopy && rehearsal.network !== true && rehearsal.replay !== 'off';
}

const isCompared = (binding: Binding, live: AnyPlan | null): boolean =>
  binding.rehearsal.compare === undefined &&
  binding.source.server === undefined &&
  (isReplayed(binding, live) || (live?.launch !== undefined && live.rehearsal !== null));

const hasProcessMemoryLimit = ({ limits, runner, workload }: Binding): boolean =>
  (limits.memory_bytes !== undefined && (workload.driver === 'process' || workload.driver === 'systemd')) ||
  Object.values(runner).some(({ kind, memory_bytes }) => kind === 'bubblewrap' && memory_bytes !== undefined);

const hasTestRestores = ({ state }: Binding): boolean =>
  state?.backup_schedule !== undefined && state.backup_try_days !== 0;

/** The oldest release that a version can stand for. Versions have named their commit only since `6cc5d56c`. */
function releaseOf(version: string): string {
  if (version === '0.2.0') return '53424c07';
  if (version.startsWith('0.2.0+')) return '6cc5d56c';
  return /^0\.3\.0(?:\+|$)/.test(version) ? 'a39c0851' : version;
}

/** How a service behaves differently than under `since`, a release's commit or a version. Empty for a later release. */
export function behaviourChanges(since: string, bound: BindingDocument, live: AnyPlan | null): readonly string[] {
  const first = RELEASES.findIndex((release) => release === releaseOf(since));
  const releasesSince = first === -1 ? [] : RELEASES.slice(first);
  return releasesSince.flatMap((release) => CHANGED_AFTER[release](bound, live)).filter((text) => text !== false);
}

/** How a service behaves differently after a return to the version `to`. */
export const changesOnReturn = (to: string, bound: BindingDocument): readonly string[] =>
  to === '0.1.0' || RELEASES.some((release) => release === releaseOf(to)) ? lostDefaults(bound) : [];
