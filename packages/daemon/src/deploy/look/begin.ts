// Has the service's machine start the waiting version on a copy.
import { type EngineApi, lastServed, type WaitingVersion } from '@idunn/authority';
import { explicitWaits, type Plan, replayStartMs, websitesOf } from '@idunn/config';
import type { AccessBatches } from '@idunn/drivers';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { CertificateParts } from '../../apps/certificates/wiring.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { refusalOfAgent } from '../../hosts/machines/refusals.ts';
import { tooOldFor } from '../../hosts/machines/too-old.ts';
import { CopyEntrance } from './entrance.ts';
import { OpenLook } from './look.ts';
import { liveSitesOf, type VisitedHost } from './sites.ts';

const LOG_LINES = 1_000;

export interface LookDeps {
  readonly context: DaemonContext;
  readonly hosts: Hosts;
  readonly api: () => {
    readonly engine: EngineApi;
    readonly certificates: CertificateParts;
    readonly routes: {
      accessLog(target: string, choice: { lines: number }, signal: AbortSignal): Promise<Outcome<AccessBatches>>;
    };
  };
}

export async function beginLook(deps: LookDeps, target: string, waiting: WaitingVersion): Promise<Outcome<OpenLook>> {
  const { store, fleet, machine } = deps.context;
  const { subject, transaction, migration, request } = waiting;
  const [plan, bound] = [await readServicePlan(store, subject.plan), fleet.last.fleet.bindings.get(target)];
  if (plan === null || bound === undefined) return refused(refusal('target-not-bound', `No binding names ${target}.`));
  const { looks } = deps.hosts.on(plan.machine);
  if (looks === undefined) return refused(tooOldFor(plan.machine, 'a look at a copy'));
  const { engine } = deps.api();
  const permitted = engine.releases.permit(subject.build);
  if (!permitted.ok) return permitted;
  const gone = await engine.whyStateGone(target, plan.state);
  if (gone !== null) return refused(gone);

  const settings = bound.binding.rehearsal;
  const timeoutMs = replayStartMs(plan, settings.timeout_ms, explicitWaits(bound));
  const record = request.upgradeDatabase ? await readRecord(store, 'target', target) : null;
  const live = record && lastServed(record);
  const livePlan = live && (await readServicePlan(store, live.plan));
  const orders = {
    plan,
    release: subject.release,
    ...(migration ?? { from: plan.state?.schema ?? '', migrations: [] }),
    // Whatever the binding allows a rehearsal, a person's writes must reach nothing real.
    rehearsal: { timeoutMs, copyLimitBytes: settings.copy_limit_bytes },
    ...(live && livePlan && { incumbent: { plan: livePlan, release: live.release } }),
  };
  const asRefusal = (fault: unknown): Outcome<never> =>
    refused(refusalOfAgent(fault) ?? refusal('look-unavailable', `The copy does not run: ${messageOf(fault)}.`));
  return ok(
    new OpenLook({
      transaction,
      title: `COPY of ${target} at ${subject.revision.slice(0, 7)}`,
      entrance: new CopyEntrance(target, liveSitesOf(plan.route, await visitedHosts(deps, plan)), machine),
      timers: machine.timers,
      run: (signal, listener) => looks.run(orders, signal, listener).catch(asRefusal),
    }),
  );
}

/** A route without names does not know its address, but its access log does. */
async function visitedHosts({ api }: LookDeps, { target, route }: Plan): Promise<VisitedHost> {
  const visits: { readonly website?: string; readonly host: string }[] = [];
  if (websitesOf(route).some(({ names }) => names.length === 0)) {
    const log = await api().routes.accessLog(target, { lines: LOG_LINES }, new AbortController().signal);
    for await (const batch of log.ok ? log.value : []) {
      if (batch !== 'end') visits.push(...batch.flatMap((one) => ('host' in one && one.status < 400 ? one : [])));
    }
  }
  return (website) => {
    const own = visits.filter((visit) => visit.website === website);
    return [...Map.groupBy(own, ({ host }) => host)].toSorted(([, a], [, b]) => b.length - a.length)[0]?.[0];
  };
}
