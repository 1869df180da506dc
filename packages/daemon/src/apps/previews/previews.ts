// Manages the previews of all services. It keeps their records, runs each service's requests one at a time, and polls
// the origins for new commits.
import type { Preview } from '@idunn/client';
import { boundWebsites, fleetOn } from '@idunn/config';
import { changedRowsLines, ok, pause, RoundLoop, Turns } from '@idunn/kernel';
import { targetStatusOf } from '../../access/api/views.ts';
import { addressOf, previewUrl, previewWebsites, whyCaughtByOther, whySameSite } from './address.ts';
import type { Previews } from './api.ts';
import { nextStep } from './decide.ts';
import type { PreviewDeps } from './deps.ts';
import { hasOnlyLogins, hasOtherPassword, loginOf, type PreviewedService } from './grant.ts';
import { branchOf, pullOf, titleOf } from './names.ts';
import { FOLLOWED_KIND, followedSchema, PREVIEW_KIND, type PreviewRecord, previewSchema } from './record.ts';
import { RecordCache } from './record-cache.ts';
import { changePreview, lookAt, type PreviewState, previewsOf } from './requests.ts';
import { PreviewRunner, productionOf } from './runner.ts';

/** How often to look at the origin of a service that has no `source.poll`. */
const LOOK_MS = 60_000;
/** How long a request for the list of previews may wait for a change. */
const WAIT_MS = 20_000;

export async function openPreviews(deps: PreviewDeps): Promise<Previews> {
  const { store, machine, fleet, log } = deps.context;
  let [version, nextChange] = [machine.ids.fresh('v'), new AbortController()];
  function announceChange(): void {
    nextChange.abort();
    [version, nextChange] = [machine.ids.fresh('v'), new AbortController()];
  }
  const records = await RecordCache.open(store, PREVIEW_KIND, previewSchema);
  const followed = await RecordCache.open(store, FOLLOWED_KIND, followedSchema);
  const runner = new PreviewRunner(deps, records, announceChange);
  const state: PreviewState = { ...deps, records, followed, runner, skipped: new Map() };
  const [turns, queued] = [new Turns(), new Set<string>()];
  const [loops, warnings] = [new Map<string, RoundLoop>(), new Map<string, readonly string[]>()];
  let isStopped = false;

  function look(service: string): void {
    if (isStopped || queued.has(service)) return;
    const loop = loops.get(service) ?? new RoundLoop(machine.timers, () => lookInTurn(service));
    loops.set(service, loop);
    void loop.run();
  }

  /**
   * Checks the origin once the service's earlier requests have ended. Returns the delay before the next check, or
   * `null` if the service needs no more.
   */
  async function lookInTurn(service: string): Promise<number | null> {
    queued.add(service);
    const looked = turns.take(service, async () => {
      // Clear the mark first, so that a call of `look` during this check causes another one.
      queued.delete(service);
      warnings.set(service, await lookAt(state, service));
    });
    await looked.catch((err: unknown) => isStopped || log.error({ part: 'previews', err }, service));
    const binding = fleet.last.fleet.bindings.get(service)?.binding;
    if (binding && !binding.previews && previewsOf(state, service).length === 0) return null;
    return binding?.source.poll ?? LOOK_MS;
  }

  for (const { service } of records.all()) look(service);
  return {
    look,
    has: (service) => previewsOf(state, service).length > 0,
    change: (service, request, by) =>
      turns.take(service, () => changePreview(state, service, request, by)).finally(announceChange),
    async list(service, after, signal) {
      if (after === version) await pause(machine.timers, WAIT_MS, AbortSignal.any([signal, nextChange.signal]));
      const [seen, production, listed] = [version, await productionOf(deps, service), previewsOf(state, service)];
      const storedLogin = listed.length === 0 || !production.ok ? null : await loginOf(deps, service);
      const login = storedLogin?.ok ? storedLogin.value : null;
      const stale = listed.filter((record) => login !== null && hasOtherPassword(deps, record, login.password));
      const why = production.ok ? whyExposed(deps, production.value, listed) : production.refusal;
      return ok({
        schema: 'idunn.previews/v1',
        target: service,
        version: seen,
        max: production.ok ? production.value.settings.max : null,
        // Show the login only if it opens some preview. A new password, as after the service's removal, may not.
        login: listed.some((record) => !stale.includes(record) && !hasOnlyLogins(deps, record)) ? login : null,
        previews: await Promise.all(listed.map((record) => viewOf(state, record))),
        warnings: [
          ...new Set([
            ...(why ? [`${why.reason} ${why.remedy}`] : []),
            ...((production.ok && warnings.get(service)) || []),
            ...stale.map(
              ({ ref }) => `The preview of ${titleOf(ref)} keeps its earlier password until its next deployment.`,
            ),
          ]),
        ],
      });
    },
    stop() {
      isStopped = true;
      state.runner.stop();
      announceChange();
      for (const loop of loops.values()) void loop.stop();
    },
  };
}

/** Checks the previews' address again, because another service may have changed its domain since they were made. */
function whyExposed({ context }: PreviewDeps, { app, settings }: PreviewedService, all: readonly PreviewRecord[]) {
  if (all.length === 0) return null;
  const { fleet } = context.fleet.last;
  const address = addressOf(app.binding, settings);
  return whySameSite(fleet, settings) ?? whyCaughtByOther(fleetOn(fleet, context.machine.name), address);
}

async function viewOf({ context, parts, runner }: PreviewState, record: PreviewRecord): Promise<Preview> {
  const { name, service, ref, host, wish, progress } = record;
  const { data, migration, notes, deployment, failure } = progress;
  const step = runner.stepOf(name);
  const app = context.fleet.last.fleet.bindings.get(service)?.binding;
  const view = await parts.engine.target(name);
  const liveCommit = (view?.admitted ?? view?.static)?.revision ?? null;
  const isHealthy = view !== null && targetStatusOf(view).health === 'healthy' && !parts.usage.symptomOf(name);
  const settled = parts.sleep.isAsleep(name) ? 'asleep' : isHealthy ? 'live' : liveCommit ? 'unhealthy' : 'down';
  const isStuck = step === null && failure !== null;
  const isBusy = step !== null || nextStep(record) !== null;
  return {
    target: name,
    branch: branchOf(ref),
    pull: pullOf(ref),
    url: app?.previews ? previewUrl(app, addressOf(app, app.previews), host) : `https://${host}`,
    ...(app?.previews &&
      boundWebsites(app).length > 1 && { websites: previewWebsites(app, addressOf(app, app.previews), host) }),
    state: isStuck ? 'failed' : wish.isRemoved ? 'removing' : isBusy ? 'deploying' : settled,
    commit: wish.commit,
    liveCommit,
    expiresAt: new Date(wish.atMs + (app?.previews?.max_age ?? wish.maxAgeMs)).toISOString(),
    data,
    migration,
    notes: [...changedRowsLines(data?.changedRows ?? []), ...notes],
    step,
    deployment,
    failure: isStuck ? failure : null,
  };
}
