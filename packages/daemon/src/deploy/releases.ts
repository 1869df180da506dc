import {
  type Admission,
  admissionsOf,
  blankTarget,
  chooseRelease,
  currentVersion,
  flipsOf,
  hasMigrated,
  isSamePlan,
  migrationFor,
  type ReleasesApi,
  stateIn,
  type TargetRecord,
  whyNotPermitted,
  whyStateMovedOn,
} from '@idunn/authority';
import type { DeepReadonly, Releases } from '@idunn/client';
import { differsOnlyInCounts, IMAGE_ORIGIN, isStaticPlan, type Plan, planChanges } from '@idunn/config';
import { absent, type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiParts } from '../access/api/deps.ts';
import type { DaemonContext } from '../core/context.ts';
import type { Drivers } from '../core/drivers.ts';
import { readPlans, readRecord, readStaticPlan } from '../core/records.ts';
import { asRefused } from '../hosts/machines/refusals.ts';
import { siteReleases } from './site-releases.ts';
import { dossierOf, servedLast } from './verify/dossier.ts';

type Listed = DeepReadonly<Releases['releases'][number]>;

/** Read-only API handlers: the releases available for a rollback, and how a plan differs from what runs. */
export function releaseParts(
  { store }: DaemonContext,
  drivers: Drivers,
  buildStates: Pick<ReleasesApi, 'barred'>,
): Pick<ApiParts, 'releases' | 'rollbackPlan' | 'compared' | 'stateChange' | 'sitePlan'> {
  const sites = siteReleases(store, drivers, buildStates);

  const hostFor = ({ machine }: Plan) => drivers.hosts.on(machine);
  const choose = async (record: TargetRecord, to: string | null) =>
    chooseRelease(record, to, undefined, await readPlans(store, admissionsOf(record)));

  /** Runs the same checks as a rollback, so that no release is offered that would be refused (F13). */
  async function planRollback(record: TargetRecord, admission: Admission, signal: AbortSignal): Promise<Outcome<Plan>> {
    const { release, incarnation } = admission;
    const barred = whyNotPermitted(buildStates, admission.build, 'deploy');
    if (barred !== null) return refused(barred);
    const plan = (await dossierOf(store, incarnation))?.plan;
    if (plan === undefined) return refused(refusal('release-missing', `The plan of ${release} is not recorded.`));
    const checked = await drivers.release.plan({ target: record.target, retained: { plan, release } }, signal);
    if (!checked.ok) return checked;
    const rows = plan.state === null ? absent : await hostFor(plan).lease.read(plan.state);
    if (rows.kind === 'unknown') return refused(unreadable(rows.because));
    const movedOn = whyStateMovedOn(record, admission, plan, rows);
    return movedOn === null ? ok(checked.value.plan) : refused(movedOn);
  }

  async function describeRelease(record: TargetRecord, admission: Admission, signal: AbortSignal): Promise<Listed> {
    const { build, revision: commit, release, incarnation, transaction } = admission;
    const planned = await planRollback(record, admission, signal).catch(asRefused);
    const deployment = await readRecord(store, 'transaction', transaction);
    const source = (await dossierOf(store, incarnation))?.plan.source;
    return {
      build,
      commit,
      ...(source?.origin === IMAGE_ORIGIN && { image: source.ref }),
      release,
      incarnation,
      role: roleOf(record, admission, await choose(record, null)),
      admittedAt: new Date(admission.admittedAt.wallMs).toISOString(),
      actor: deployment?.actor ?? null,
      reason: deployment?.reason ?? null,
      transaction,
      refusal: planned.ok ? null : planned.refusal,
    };
  }

  return {
    async releases(target, signal) {
      const record = await readRecord(store, 'target', target);
      const releases: Listed[] = [];
      if (record !== null && flipsOf(record).length > 0) releases.push(...(await sites.list(record, signal)));
      else if (record !== null)
        for (const admission of admissionsOf(record)) releases.push(await describeRelease(record, admission, signal));
      const withState = releases.map((release) => {
        const state = buildStates.barred?.[release.build as Digest]?.state;
        return state === undefined ? release : { ...release, state };
      });
      return { schema: 'idunn.releases/v1', target, releases: withState };
    },
    async rollbackPlan(target, to, signal) {
      const record = await readRecord(store, 'target', target);
      if (record === null) return refused(refusal('nothing-to-roll-back', `${target} was never deployed.`));
      if (flipsOf(record).length > 0) return sites.rollbackPlan(record, to, signal);
      const chosen = await choose(record, to);
      return chosen.ok ? planRollback(record, chosen.value, signal) : chosen;
    },
    async sitePlan(target, release) {
      const record = await readRecord(store, 'target', target);
      const flip = record === null ? undefined : flipsOf(record).find((candidate) => candidate.release === release);
      return flip === undefined ? null : readStaticPlan(store, flip.plan);
    },
    async stateChange(plan) {
      if (isStaticPlan(plan) || plan.state === null || plan.transition === undefined) return null;
      const record = (await readRecord(store, 'target', plan.target)) ?? blankTarget(plan.target, '');
      const last = (await servedLast(store, plan.target))?.plan;
      // The lease rows are in the state of the build that served last.
      const state = last?.state?.root === plan.state.root && last.machine === plan.machine ? last.state : plan.state;
      const rows = await hostFor(plan).lease.read(state);
      if (rows.kind === 'unknown') return { migration: null, refusal: unreadable(rows.because) };
      const currentState = rows.kind === 'seen' ? stateIn(state, rows.value) : null;
      const isOnDuty =
        record.admitted !== null && last !== undefined && (isSamePlan(plan, last) || differsOnlyInCounts(plan, last));
      const dataVersion = await readRecord(store, 'data-version', plan.target);
      const isCurrent = hasMigrated(currentVersion({ target: record, dataVersion }), plan, isOnDuty, currentState);
      const chosen = migrationFor(record, plan, currentState, isCurrent);
      if (!chosen.ok) return { migration: null, refusal: chosen.refusal };
      if (chosen.value === null) return { migration: null, refusal: null };
      const { kind, from, to, migrations } = chosen.value;
      return { migration: { kind, from, to, migrations }, refusal: null };
    },
    async compared(plan) {
      if (isStaticPlan(plan)) return sites.compared(plan);
      const record = await readRecord(store, 'target', plan.target);
      const served = record?.admitted ?? record?.down?.last ?? null;
      const before = served === null ? null : await dossierOf(store, served.incarnation);
      if (served === null || before === null) return plan;
      const changed = { release: served.release, commit: served.revision, changes: planChanges(before.plan, plan) };
      if (before.body === null) return { ...plan, difference: { ...changed, changedSecrets: [], down: true } };
      const { activation } = before.body.document;
      const changedSecrets: string[] = [];
      for (const secret of before.plan.machine === plan.machine ? plan.launch.secrets : []) {
        const launchWithOneSecret = { ...plan.launch, secrets: [secret] };
        if (await hostFor(plan).workload.secretsChanged?.(activation, launchWithOneSecret))
          changedSecrets.push(secret.name);
      }
      return { ...plan, difference: { ...changed, changedSecrets } };
    },
  };
}

const unreadable = (because: string) => refusal('lease-row-unreadable', `The lease rows cannot be read: ${because}.`);

function roleOf(record: TargetRecord, { release }: Admission, previous: Outcome<Admission>): Listed['role'] {
  if (previous.ok && previous.value.release === release) return 'previous';
  if (release === record.admitted?.release) return 'admitted';
  return release === record.down?.last?.release ? 'down' : 'earlier';
}
