// Reads what a rollback to the last good version would run into: migrations, restores, missing variables and refusals.

import { isDeepStrictEqual } from 'node:util';
import { type Admission, currentVersion } from '@idunn/authority';
import { codeVersionOf, differsOnlyInDomains, type Plan, pinnedRef } from '@idunn/config';
import type { Digest, Refusal } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import { runsAlike } from '../../access/api/restart.ts';
import { readTargets } from '../../access/api/status.ts';
import { wayToPrevious } from '../../apps/variables/previous.ts';
import { listVariables } from '../../apps/variables/settings.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readDataRecords, readRecord, readServicePlan } from '../../core/records.ts';
import type { DataStep, WayBack } from './obstacles.ts';
import type { ServedVersion, Watch } from './record.ts';
import type { Watched } from './watched.ts';

/** `stored` is the plan with today's values of its secrets. */
type PlannedRelease = { readonly plan: Plan; readonly stored: Plan; readonly release: Digest } | null;

/**
 * The live release and an older one, with the values of the secrets that it ran with. Each is `null` if it is no longer
 * retained.
 */
export async function plansOf(
  { store, secrets }: Pick<DaemonContext, 'store' | 'secrets'>,
  target: string,
  old: ServedVersion,
): Promise<Record<'live' | 'old', PlannedRelease>> {
  const admissions = (await readRecord(store, 'target', target))?.admissions ?? [];
  async function planned(admission: Admission | undefined, user = admission?.transaction): Promise<PlannedRelease> {
    const plan = admission && (await readServicePlan(store, admission.plan));
    if (!plan || !user) return null;
    return { plan: await secrets.previous.planFor(plan, user), stored: plan, release: admission.release };
  }
  const retained = admissions.find(({ release }) => release === old.release);
  return { live: await planned(admissions[0]), old: await planned(retained, old.transaction) };
}

const isSameVersion = (one: Plan, other: Plan): boolean =>
  one.source.commit === other.source.commit && (runsAlike(one, other) || differsOnlyInDomains(one, other));

function secretsOf(live: PlannedRelease, old: PlannedRelease): Pick<WayBack, 'secrets'> {
  if (live === null || old === null) return {};
  const { target, launch } = old.stored;
  const changed = launch.secrets.filter((secret, at) => !isDeepStrictEqual(secret, old.plan.launch.secrets[at]));
  const way = wayToPrevious(target, changed);
  return way === null ? {} : { secrets: { ...way, isOnlyChange: isSameVersion(live.stored, old.stored) } };
}

/** Returns the function that reads the obstacles to a rollback from the watched version. */
export function wayBackReader(context: DaemonContext, api: ApiParts, { target, versions }: Watch): Watched['wayBack'] {
  const { store, fleet } = context;
  let cached: { readonly key: string; readonly refusal: Refusal | null } | undefined;

  /**
   * Why a rollback would be refused. The check reads all files of the release, so it is cached until the binding
   * changes.
   */
  async function whyRefused(release: string, bindingText: string, signal: AbortSignal): Promise<Refusal | null> {
    const key = `${release} ${bindingText}`;
    if (cached?.key === key) return cached.refusal;
    // A silent machine or unreadable data is not an obstacle, because the rollback itself waits for those.
    const planned = await api.rollbackPlan(target, release, signal).catch(() => null);
    const refusal = planned?.ok === false && planned.refusal.code !== 'lease-row-unreadable' ? planned.refusal : null;
    cached = { key, refusal };
    return refusal;
  }

  async function deployedSince(good: ServedVersion): Promise<DataStep[]> {
    const data = await readDataRecords(store, target);
    const restoredMs = data?.target.restoredAt?.wallMs ?? 0;
    const hasOtherData =
      restoredMs > good.sinceMs && data?.dataVersion?.version.restore?.revision !== codeVersionOf(good);
    const later = versions.filter(({ sinceMs }) => sinceMs > good.sinceMs).toReversed();
    const steps = later.map(async ({ transaction, sinceMs }): Promise<DataStep> => {
      const { kind, migration } = (await api.engine.transaction(transaction)) ?? {};
      const isBeforeRestore = sinceMs < restoredMs;
      // After another commit's data was restored, later backups hold that data. They cannot bring the good version
      // back, so they are left out.
      const step = migration && hasOtherData && !isBeforeRestore ? { ...migration, backup: null } : migration;
      // Ignore a rollback's `migration`: it ran none, and its findings are about the version that it replaced.
      return { ...(kind !== 'rollback' && step && { migration: step }), isBeforeRestore };
    });
    return Promise.all(steps);
  }

  return async (good, signal) => {
    const { binding, document } = fleet.last.fleet.bindings.get(target) ?? {};
    const { live, old } = await plansOf(context, target, good);
    const variables = binding && old ? listVariables(binding, old.plan, new Set()) : [];
    const data = await readDataRecords(store, target);
    return {
      isAllowed: binding?.watch?.roll_back === true,
      isFrozen: (await readTargets(api, [target]))[0]?.freezes.length !== 0,
      hasState: live?.plan.state !== null,
      isSameVersion: live !== null && old !== null && isSameVersion(live.plan, old.plan),
      ...secretsOf(live, old),
      lacksMigrations: data !== null && currentVersion(data).lacks.includes(codeVersionOf(good)),
      refusal: await whyRefused(good.release, document?.text ?? '', signal),
      // PATH is not missing from the binding: Idunn adds it for the languages that it installs.
      unset: variables.filter(({ name, setting }) => setting === null && name !== 'PATH').map(({ name }) => name),
      ref: old === null ? good.revision : pinnedRef(old.plan),
      deployed: await deployedSince(good),
    };
  };
}
