// Rehearses a PostgreSQL upgrade on a copy. Unlike the rest of a rehearsal, this part is never left out.

import { join } from 'node:path';
import type { MigrationRehearsal, StateChange } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import { stateOf } from '@idunn/stores';
import { namesIn } from '@idunn/system/files';
import { seconds } from '../data/project-copy.ts';
import { dataDirectory } from '../names.ts';
import { yielding } from '../trial/attempt.ts';
import { clearCopy, type IsolatedCopy } from '../trial/copy.ts';
import { copyLiveData } from '../trial/layers.ts';
import { findUpgrades, type UpgradeSearch } from './find.ts';
import { describeUpgrade, type PostgresUpgrade } from './judge.ts';
import { type UpgradeOrders, upgradeData } from './upgrade.ts';

/** New indexes need no permission, unless they take longer than this on the copy. */
const UNASKED_LIMIT_MS = 30_000;

/**
 * Prepares the rehearsal of an upgrade. Returns `null` if no database needs one. Refuses if a major upgrade is needed
 * but the operator has not asked for it.
 */
export async function upgradeTrialFor(
  copy: IsolatedCopy,
  { plan, newState, upgradeDatabase, migrations, movesFrom }: StateChange & { readonly movesFrom?: string },
  { old, next, progress }: Pick<UpgradeSearch, 'old' | 'next'> & { readonly progress: ReleaseProgress },
  signal: AbortSignal,
): Promise<Outcome<UpgradeTrial | null>> {
  const [state, leavesData] = [stateOf(plan), newState === true && upgradeDatabase !== true];
  const found = await findUpgrades(copy.context, { data: dataDirectory(state), old, next, leavesData }, signal);
  if (!found.ok) return found;
  // A take-over has no migration. Its start rebuilds the indexes, and a failure brings the old project back.
  const upgrades = found.value.filter(({ libraries }) => movesFrom === undefined || libraries === undefined);
  if (upgrades.length === 0) return ok(null);
  const majors = upgrades.filter(({ libraries }) => libraries === undefined);
  // Look for replication slots in the live data, because a copy by pg_basebackup has none.
  for (const { service, from } of majors) {
    const [slot] = await namesIn(join(dataDirectory(state), from.directory, 'pg_replslot'));
    if (slot === undefined) continue;
    const remedy = 'Drop it with pg_drop_replication_slot, and create it again after the upgrade.';
    return refused(refusal('migration-unsupported', `A dump of ${service} cannot carry its slot ${slot}.`, { remedy }));
  }
  // A rollback has no migrations, and no flag that could permit a long pause.
  const limitMs = upgradeDatabase || migrations.length === 0 ? Infinity : UNASKED_LIMIT_MS;
  if (upgradeDatabase || majors.length === 0)
    return ok(new UpgradeTrial(copy, { old, next, upgrades, limitMs }, state, progress));
  const reason = `This version takes ${majors.map(describeUpgrade).join(' and ')}, which cannot read the old files.`;
  const remedy =
    'Idunn can dump the data and load it into the new version. It rehearses that, takes a snapshot, and stops ' +
    `every container meanwhile. Run idunn up ${plan.target} --upgrade-database`;
  return refused(refusal('compose-database-older', reason, { remedy }));
}

type TrialOrders = UpgradeOrders & { readonly limitMs: number };

const whyOldBreaks = ({ service, to, libraries }: PostgresUpgrade): string =>
  libraries
    ? `${service} needs its indexes rebuilt again, as a rollback does`
    : `${service} cannot read the files of PostgreSQL ${to.major}`;

export class UpgradeTrial {
  readonly #copy: IsolatedCopy;
  readonly #orders: TrialOrders;
  readonly #state: StateContract;
  readonly #progress: ReleaseProgress;
  /** `null` until the upgrade has worked on the copy. */
  #tookMs: number | null = null;

  constructor(copy: IsolatedCopy, orders: TrialOrders, state: StateContract, progress: ReleaseProgress) {
    this.#copy = copy;
    this.#orders = orders;
    this.#state = state;
    this.#progress = progress;
  }

  /** The volumes whose data the upgrade carries over, even if the new version does not mount them. */
  get sources(): readonly string[] {
    return this.#orders.upgrades.map(({ from }) => from.mount);
  }

  /** Upgrades a fresh copy. */
  async run(signal: AbortSignal): Promise<Outcome<unknown>> {
    const { context } = this.#copy;
    const text = `upgrading ${this.#orders.upgrades.map(describeUpgrade).join(' and ')} on the copy`;
    this.#progress({ step: 'trial', text });
    const beganMs = context.clock.monotonicMs();
    const upgraded = await upgradeData(context, this.#orders, signal);
    if (upgraded.ok) this.#tookMs = Math.ceil(context.clock.monotonicMs() - beganMs);
    return upgraded;
  }

  /** Adds the upgrade to a rehearsal's findings. If that rehearsal has not run the upgrade, runs it alone first. */
  async complete(rehearsal: MigrationRehearsal, signal: AbortSignal): Promise<Outcome<MigrationRehearsal>> {
    const alone = this.#tookMs === null ? await this.#runAlone(signal) : null;
    if (alone?.ok === false) return alone;
    const [{ database, programMs = 0 }, { upgrades, next }, tookMs] = [rehearsal, this.#orders, this.#tookMs];
    if (database?.containers === undefined || tookMs === null) throw new TypeError('the upgrade has been tried');
    const expectedGapMs = rehearsal.expectedGapMs + tookMs;
    if (tookMs > this.#orders.limitMs) {
      const reason =
        `This version takes ${upgrades.map(describeUpgrade).join(' and ')}, which may sort text differently. ` +
        `Rebuilding the indexes would stop ${next.target} for about ${seconds(expectedGapMs)}.`;
      const remedy =
        `Keep the old image, or run idunn up ${next.target} --upgrade-database at a quiet hour. ` +
        'For a tag that has moved, add --no-cache.';
      return refused(refusal('compose-database-older', reason, { remedy }));
    }
    this.#progress({ step: 'upgrade', text: `${next.target} will pause for about ${seconds(expectedGapMs)}` });
    const versions = upgrades.map(({ service, from, to }) => ({ service, from: from.major, to: to.major }));
    return ok({
      ...rehearsal,
      expectedGapMs,
      programMs: programMs + tookMs,
      database: {
        ...database,
        migrationMs: tookMs,
        changesState: true,
        // Declaring that the old version breaks makes every container stop, and makes a failure restore the snapshot.
        breaksOld: upgrades.map(whyOldBreaks),
        containers: { ...database.containers, upgrades: versions },
      },
    });
  }

  async #runAlone(outer: AbortSignal): Promise<Outcome<unknown>> {
    const tried = await yielding<null>(this.#copy, this.#progress, outer, async (signal) => {
      const cleared = await clearCopy(this.#copy);
      const copied = cleared.ok ? await copyLiveData(this.#copy, { state: this.#state }, signal) : cleared;
      const upgraded = copied.ok ? await this.run(signal) : copied;
      return upgraded.ok ? ok({ ok: true, value: null }) : upgraded;
    });
    if (!tried.ok || tried.value.ok) return tried;
    const reason = `The upgrade could not be rehearsed: ${tried.value.failure.because}.`;
    const remedy = 'Make room for that, and try again. idunn doctor --disk shows what can be freed.';
    return refused(refusal('migration-failed', reason, { remedy }));
  }
}
