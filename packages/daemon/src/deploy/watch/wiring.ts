import { type EngineEvent, type IncidentCode, type WatchPort, WHOLE_FLEET } from '@idunn/authority';
import type { Headroom } from '@idunn/system';
import type { ApiParts } from '../../access/api/deps.ts';
import { readTargets } from '../../access/api/status.ts';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import type { PollRetry } from '../polling/poll-once.ts';
import type { TriedCommits } from '../tried-commits.ts';
import { UnseenFailures } from './failures.ts';
import { tidyPreviousSecrets, versionSources } from './previous-secrets.ts';
import { ProcessHistory } from './process-history.ts';
import type { Watch } from './record.ts';
import { causeOf, isOfWatch, remedyOf, retryOf, statusOf } from './report.ts';
import { type ShortagesDeps, watchShortages } from './shortages.ts';
import { DeploymentWatches } from './watches.ts';

const DEFAULT_WATCH_MS = 300_000;

export interface DaemonWatches {
  readonly parts: NonNullable<ApiParts['watching']>;
  readonly port: Required<WatchPort>;
  isActing(target: string): boolean;
  readonly retryOf: (target: string) => PollRetry | undefined;
  load(): Promise<void>;
  start(): Promise<void>;
  hear(event: EngineEvent): void;
  stop(): Promise<void>;
}

/**
 * Watches deployments after their end, and the machines' disks and memory. `api` is a function, because the API shows
 * the watches.
 */
export function wireWatching(
  context: DaemonContext,
  drivers: Drivers,
  api: () => ApiParts,
  triedCommit: TriedCommits['of'],
): DaemonWatches {
  const { store, fleet, machine, log } = context;
  function about<T>(target: string, read: (watch: Watch) => T): T | undefined {
    const watch = watches.of(target);
    return watch && read(watch);
  }
  let verdictCount = 0;
  const shared = {
    store,
    ...machine,
    onFault: (err: unknown, target: string) => log.warn({ err, part: 'watch', target }, 'a record was not kept'),
    changed(target: string): void {
      const [found, failure] = [about(target, causeOf), failures.detailOf(target)];
      const causes = new Map<IncidentCode, string>(found ? [found] : []);
      if (found) verdictCount += 1;
      if (failure !== null) causes.set('deployment-failed', failure);
      api().engine.reportCauses(target, 'deployments', causes);
    },
  };
  const durationMs = (target: string): number =>
    fleet.last.fleet.bindings.get(target)?.binding.watch?.duration ?? DEFAULT_WATCH_MS;
  const watches: DeploymentWatches = new DeploymentWatches({
    ...shared,
    durationMs,
    ranWithOtherSecrets: versionSources(context).ranWithOtherSecrets,
    tidy: (target, isWatched) => tidyPreviousSecrets(context, target, { isWatched, watchMs: durationMs(target) }),
    async run(record, changes, signal) {
      const [{ watchDeployment }, { worldOf }] = await Promise.all([import('./watch.ts'), import('./world.ts')]);
      await watchDeployment({ ...worldOf(context, drivers, api(), record), ...changes }, record, signal);
    },
  });
  const failures: UnseenFailures = new UnseenFailures({
    ...shared,
    triedCommit,
    transaction: (id) => api().engine.transaction(id),
  });
  const history = new ProcessHistory({
    ...shared,
    statusOf: async (target) => (await readTargets(api(), [target]))[0],
  });
  const stopped = new AbortController();
  return {
    parts: {
      statusOf: (target) => about(target, statusOf),
      verdictCount: () => verdictCount,
      follow: (id) => failures.follow(id),
    },
    isActing: (target) => watches.isActing(target),
    port: {
      lastGoodRelease: (target) => watches.lastGoodRelease(target),
      remedyOf: (target, code) => about(target, (watch) => remedyOf(watch, code)),
      correctionOf: (target, code) => (isOfWatch(code) ? watches.correctionOf(target) : undefined),
    },
    retryOf: (target) => about(target, retryOf),
    load: () => watches.load(),
    async start() {
      await Promise.all([watches.start(), failures.start()]);
      const deps: ShortagesDeps = {
        timers: machine.timers,
        machines: () => measuresOf(context, drivers),
        report: (causes, unsure) => api().engine.reportCauses(WHOLE_FLEET, 'resources', causes, unsure),
      };
      void watchShortages(deps, stopped.signal);
    },
    hear(event) {
      if ('target' in event && event.target === OBSERVER_TARGET) return;
      history.hear(event);
      if (event.event !== 'outcome') return;
      watches.look(event.target);
      failures.hear(event);
    },
    async stop() {
      stopped.abort();
      await Promise.all([watches.stop(), failures.stop(), history.stop()]);
    },
  };
}

function measuresOf({ directories, fleet, machine, machines }: DaemonContext, { hosts }: Drivers) {
  const bound = [...fleet.last.fleet.bindings.values()].flatMap(({ binding: { node, state, roots } }) =>
    hosts.hasFilesHere(node)
      ? [state?.root, state?.backup_root, ...Object.values(roots)].flatMap((one) => one ?? [])
      : [],
  );
  const measures = new Map<string, () => Promise<Headroom | null>>();
  measures.set(machine.name, () => hosts.local.headroomOf([...new Set([...Object.values(directories), ...bound])]));
  for (const { name } of machines.entries().filter((one) => one.removed === null)) {
    measures.set(name, async () => (await hosts.on(name).upkeep.headroom?.()) ?? null);
  }
  return measures;
}
