// Branches come, change, sleep, wake and go, and the daemon is killed meanwhile.
import { until } from '../../../tests/e2e/lib/until.ts';
import { footprint } from '../memory.ts';
import { round } from '../proof.ts';
import { type About, APPS, type App } from './apps.ts';
import { type Branch, deleteBranch, previewOf, push, served, versionOf, visit } from './branches.ts';
import { killAt, type Moment } from './kills.ts';
import { noteUsers, processesOf, type Users } from './leftovers.ts';
import { ask, PATIENT, previewsOf, type Stage } from './stage.ts';

/** When to kill the daemon, by the version that a push brings, or by a branch's last version for its deletion. */
export type Kills = Readonly<Record<string, Moment>>;
type Times = Record<App, number[]>;

/** The branches from this index on are pushed all at once. The others take turns, and are timed. */
const CROWD = 6;
/** How long a preview's last traces and processes may take to go once the list says so. */
export const SETTLE = { limitMs: 90_000, againMs: 500 };

export class Scenario {
  readonly firstPushMs: Times = { till: [], pad: [] };
  readonly nextPushMs: Times = { till: [], pad: [] };
  readonly wakeMs: Times = { till: [], pad: [] };
  readonly faults: string[] = [];
  readonly searches: About['searches'][] = [];
  readonly killedIn: string[] = [];
  readonly users: Users = new Map();
  visits = 0;
  readonly #stage: Stage;
  readonly #branches: readonly Branch[];
  readonly #note: (text: string) => void;

  constructor(stage: Stage, branches: readonly Branch[], note: (text: string) => void) {
    [this.#stage, this.#branches, this.#note] = [stage, branches, note];
  }

  async pushAll(kills: Kills): Promise<void> {
    for (const branch of this.#branches.filter(({ index }) => index < CROWD)) {
      await push(this.#stage, branch);
      const [pushedMs, moment] = [performance.now(), kills[versionOf(branch)]];
      if (moment) await this.#kill(branch, moment);
      const servedMs = await this.#check(branch);
      if (!moment) (branch.pushes === 1 ? this.firstPushMs : this.nextPushMs)[branch.app].push(servedMs - pushedMs);
    }
    const crowd = this.#branches.filter(({ index }) => index >= CROWD);
    for (const branch of crowd) await push(this.#stage, branch);
    for (const branch of crowd) await this.#check(branch);
  }

  /** `before` is the footprint of Idunn's own programs without previews. */
  async sleep(before: Readonly<Record<string, number>>) {
    const { fleet } = this.#stage;
    const states = async (): Promise<string[]> =>
      (await Promise.all(APPS.map((app) => previewsOf(fleet, app)))).flatMap((list) =>
        list.previews.map((one) => one.state),
      );
    const all = await until(states, (now) => now.every((state) => state === 'asleep'), PATIENT);
    const look = () => processesOf(this.users);
    const left = await until(look, (now) => now.length === 0, SETTLE).catch(look);
    const now = footprint(fleet);
    const growth = (name: string): number => round((now[name] ?? 0) - (before[name] ?? 0));
    return {
      previews: all.length,
      processes: left.length,
      processesMiB: round(left.reduce((sum, { rssMiB }) => sum + rssMiB, 0)),
      daemonGrowthMiB: growth('daemon'),
      routerGrowthMiB: growth('router'),
    };
  }

  async wakeAll(): Promise<void> {
    for (const branch of this.#branches) {
      const begunMs = performance.now();
      const version = await ask(this.#stage, branch.preview?.site ?? { host: '' }, '/version');
      this.wakeMs[branch.app].push(performance.now() - begunMs);
      if (version !== versionOf(branch)) this.faults.push(`${versionOf(branch)} woke as ${version}`);
    }
  }

  async deleteAll(kills: Kills): Promise<void> {
    const gone = (branch: Branch) =>
      until(
        () => previewOf(this.#stage, branch),
        (preview) => preview === undefined,
        PATIENT,
      );
    for (const branch of this.#branches) {
      deleteBranch(this.#stage, branch);
      const moment = kills[versionOf(branch)];
      if (moment) await this.#kill(branch, moment);
    }
    for (const branch of this.#branches) await gone(branch);
  }

  async #kill(branch: Branch, moment: Moment): Promise<void> {
    const isWithin = await killAt(this.#stage, branch, moment);
    if (isWithin) this.killedIn.push(moment);
    this.#note(`killed the daemon ${isWithin ? 'in' : 'after'} the ${moment} of ${versionOf(branch)}`);
  }

  /** Returns when the URL served the commit. */
  async #check(branch: Branch): Promise<number> {
    const site = await served(this.#stage, branch);
    const servedMs = performance.now();
    const { seen, faults } = await visit(this.#stage, branch, site);
    if (seen.searches.server !== null) this.searches.push(seen.searches);
    this.faults.push(...faults);
    this.visits += 1;
    noteUsers(this.#stage, this.users);
    this.#note(`${site.host} serves ${versionOf(branch)}`);
    return servedMs;
  }
}
