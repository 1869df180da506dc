import {
  chooseFlip,
  flipsOf,
  type ReleasesApi,
  type SiteFlip,
  type SitePort,
  servedSite,
  type TargetRecord,
  whyLinkBarsRollback,
  whyMoved,
  whyNotPermitted,
} from '@idunn/authority';
import type { DeepReadonly, Releases } from '@idunn/client';
import { planChanges, type StaticPlan } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Drivers } from '../core/drivers.ts';
import { type RecordReader, readPlans, readRecord, readStaticPlan } from '../core/records.ts';
import { asRefused, notAttached } from '../hosts/machines/refusals.ts';

type Listed = DeepReadonly<Releases['releases'][number]>;

/**
 * Read-only queries for static releases: those available for a rollback, and how a plan differs from what is served.
 */
export function siteReleases(
  store: RecordReader,
  drivers: Pick<Drivers, 'release' | 'hosts'>,
  buildStates: Pick<ReleasesApi, 'barred'>,
) {
  const siteOf = ({ machine }: StaticPlan): SitePort | undefined => drivers.hosts.on(machine).site;

  /** Runs the same checks as a rollback, so that no release is offered that would be refused (F13). */
  async function planRollback(record: TargetRecord, flip: SiteFlip, signal: AbortSignal): Promise<Outcome<StaticPlan>> {
    const { directory: id, release } = flip;
    const barred = whyNotPermitted(buildStates, flip.build, 'deploy');
    if (barred !== null) return refused(barred);
    const [newest = flip] = flipsOf(record);
    const [plan, served] = await Promise.all([readStaticPlan(store, flip.plan), readStaticPlan(store, newest.plan)]);
    if (plan === null || served === null) {
      return refused(refusal('release-missing', `The plan of ${release} is not recorded.`));
    }
    const site = siteOf(plan);
    if (site === undefined) return refused(notAttached(plan.machine));
    const why = whyMoved(served, plan) ?? whyLinkBarsRollback(record, served, await site.link(served));
    if (why !== null) return refused(why);
    const retained = await drivers.release.planAny({ target: record.target, retained: { plan, release } }, signal);
    if (!retained.ok) return retained;
    const checked = await site.check({ id, plan, release }, signal);
    return checked.ok ? ok({ ...plan, route: retained.value.plan.route }) : checked;
  }

  return {
    async list(record: TargetRecord, signal: AbortSignal): Promise<readonly Listed[]> {
      const newest = servedSite(record) === null ? 'down' : 'admitted';
      const previous = chooseFlip(record, null, await readPlans(store, flipsOf(record)));
      const listed: Listed[] = [];
      for (const [index, flip] of flipsOf(record).entries()) {
        const { directory, build, revision: commit, release, transaction, flippedAt } = flip;
        const planned = await planRollback(record, flip, signal).catch(asRefused);
        const deployment = await readRecord(store, 'transaction', transaction);
        listed.push({
          build,
          commit,
          release,
          directory,
          incarnation: `${record.target}@${release}`,
          role: index === 0 ? newest : previous.ok && previous.value === flip ? 'previous' : 'earlier',
          admittedAt: new Date(flippedAt.wallMs).toISOString(),
          actor: deployment?.actor ?? null,
          reason: deployment?.reason ?? null,
          transaction,
          refusal: flip.unfinished ?? (planned.ok ? null : planned.refusal),
        });
      }
      return listed;
    },
    async rollbackPlan(record: TargetRecord, to: string | null, signal: AbortSignal): Promise<Outcome<StaticPlan>> {
      const chosen = chooseFlip(record, to, await readPlans(store, flipsOf(record)));
      return chosen.ok ? planRollback(record, chosen.value, signal).catch(asRefused) : chosen;
    },
    async compared(plan: StaticPlan) {
      const record = await readRecord(store, 'target', plan.target);
      const [flip] = record === null ? [] : flipsOf(record);
      const before = flip === undefined ? null : await readStaticPlan(store, flip.plan);
      if (flip === undefined || before === null) return plan;
      const changes = [...planChanges(before, plan)];
      const site = { id: flip.directory, plan: before, release: flip.release };
      const checked =
        before.site.carry === null ? null : await siteOf(before)?.check(site, new AbortController().signal);
      if (checked?.ok === true && checked.value.carry !== flip.carried) {
        changes.push({ setting: 'site file', before: flip.carried, after: checked.value.carry });
      }
      const down = record?.down === undefined ? {} : ({ down: true } as const);
      const difference = { release: flip.release, commit: flip.revision, changes, changedSecrets: [], ...down };
      return { ...plan, difference };
    },
  };
}
