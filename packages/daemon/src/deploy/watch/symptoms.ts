// Follows what may be wrong with a version apart from 5xx responses: processes that crash, and pages that vanish.
import { codeVersionOf } from '@idunn/config';
import { requestText } from '../replay/mask.ts';
import { listOf } from '../replay/rules/rule.ts';
import { lastGoodOf, type Regression } from './blame.ts';
import { lastVersionWithout, type SeenVersion, seenVersions } from './crash-blame.ts';
import { CrashCount, describeCrash } from './crashes.ts';
import { pageOf } from './pages.ts';
import type { FollowedLog } from './read-log.ts';
import { type Blame, SYMPTOM_GROUP, subjectsOf, type Watch } from './record.ts';
import { type SymptomSettings, type Watched, watchMsOf } from './watched.ts';

/** How often the processes are read. Their exits are counted by others, so none is missed in between. */
const READ_MS = 2_000;
/** Pages count as vanished only if further requests are refused after this time. A starting app may answer 404. */
const VANISHED_MS = 10_000;
const REPORTED_PAGES = 20;

/** An earlier version rightly lacks pages, and the operator who rolls back has chosen it. */
function isGoingBack({ isRollback, versions: [own, previous, ...earlier] }: Watch): boolean {
  if (own === undefined || previous === undefined) return false;
  if (isRollback || previous.isLeft) return true;
  const code = codeVersionOf(own);
  const hasServed = earlier.some((one) => codeVersionOf(one) === code && one.verdict !== 'bad' && !one.isLeft);
  return hasServed && codeVersionOf(previous) !== code;
}

export class Symptoms {
  readonly #world: Watched;
  readonly #watch: Watch;
  readonly #log: FollowedLog | null;
  readonly #seen: readonly SeenVersion[];
  readonly #crashes: CrashCount;
  readonly #begunMs: number;
  #readMs = -Infinity;
  #suspected: { readonly atMs: number; readonly refusals: number } | null = null;

  /** `sinceMs` is when the version that serves now went live. */
  static async follow(world: Watched, watch: Watch, log: FollowedLog | null, sinceMs: number): Promise<Symptoms> {
    const applies = !isGoingBack(watch) && (await world.symptomSettings()).mode !== 'off';
    const seen = applies ? seenVersions(watch.versions.slice(1), await world.processHistory()) : [];
    return new Symptoms(world, watch, applies ? log : null, seen, sinceMs);
  }

  constructor(world: Watched, watch: Watch, log: FollowedLog | null, seen: readonly SeenVersion[], sinceMs: number) {
    [this.#world, this.#watch, this.#log, this.#seen] = [world, watch, log, seen];
    this.#crashes = new CrashCount(sinceMs);
    this.#begunMs = world.clock.wallMs();
  }

  /** Whether there is an earlier version to compare the processes with. */
  get followsProcesses(): boolean {
    return this.#seen.length > 0;
  }

  /** Says what is too recent for a verdict, or returns `null`. */
  get doubt(): string | null {
    const ranBefore = (name: string): boolean => this.#seen[0]?.processes.find((one) => one.name === name)?.runMs !== 0;
    const failed = this.#crashes.failed().filter(ranBefore);
    return failed.length === 0 ? null : `${listOf(failed)} had just exited at the end of the watch`;
  }

  /** Reads the processes, if that is due. */
  async read(): Promise<void> {
    const { clock } = this.#world;
    if (!this.followsProcesses || clock.wallMs() < this.#readMs + READ_MS) return;
    this.#readMs = clock.wallMs();
    this.#crashes.see(await this.#world.processes(), clock.wallMs());
  }

  /** The symptom that has lasted long enough to act on, or `null`. */
  async regression(): Promise<Regression | null> {
    return (await this.#ofCrash()) ?? this.#ofPages();
  }

  /** Whether the symptoms that the version is blamed for are over. */
  haveEnded(blame: Blame): boolean {
    const sinceMs = this.#world.clock.wallMs() - watchMsOf(this.#watch);
    const isCalm = (name: string): boolean => this.#begunMs <= sinceMs && this.#crashes.isCalm(name, sinceMs);
    const answers = (page: string): boolean => this.#log?.vanished.answers(page) === true;
    return subjectsOf(blame, 'crash').some(isCalm) || subjectsOf(blame, 'vanished').some(answers);
  }

  async #ofCrash(): Promise<Regression | null> {
    const times = { switchMs: this.#watch.versions[1]?.untilMs ?? 0, watchMs: watchMsOf(this.#watch) };
    for (const crash of this.#crashes.crashes(this.#world.clock.wallMs())) {
      const good = lastVersionWithout(crash, this.#seen, times);
      if (good === null) continue;
      const lines = await this.#world.lastLines(crash.name);
      const output = lines.length === 0 ? '' : `; its last lines were "${lines.join(' | ')}"`;
      return {
        says: describeCrash(crash) + output,
        good: good.version,
        risen: [{ group: SYMPTOM_GROUP.crash + crash.name, share: 1 }],
        broken: [],
        running: good.processes.flatMap(({ name, runMs }) => (runMs > 0 ? name : [])),
        whyOnlyReported: whyOnlyReported(await this.#world.symptomSettings()),
      };
    }
    return null;
  }

  async #ofPages(): Promise<Regression | null> {
    if (this.#log === null) return null;
    const [comparison, nowMs] = [await this.#world.symptomSettings(), this.#world.clock.wallMs()];
    const vanished = comparison.isForced ? null : this.#log.vanished.judge(comparison);
    this.#suspected = vanished && (this.#suspected ?? { atMs: nowMs, refusals: vanished.refusals });
    if (vanished === null || this.#suspected === null) return null;
    if (nowMs < this.#suspected.atMs + VANISHED_MS || vanished.refusals === this.#suspected.refusals) return null;
    const broken = vanished.last.slice(0, REPORTED_PAGES);
    const pages = broken.map((request) => `${requestText(request)} answers ${request.status}`);
    return {
      says: `pages that worked before have vanished: ${listOf(pages)}`,
      good: lastGoodOf(this.#watch, this.#log, broken),
      risen: broken.map((request) => ({ group: SYMPTOM_GROUP.vanished + pageOf(request), share: 1 })),
      broken,
      whyOnlyReported: whyOnlyReported(comparison),
    };
  }
}

function whyOnlyReported({ mode, isForced }: SymptomSettings): string | undefined {
  if (isForced) return 'this change, or one shortly before it, was deployed with --deploy-anyway';
  if (mode === 'stop') return undefined;
  return 'that needs compare = "stop" under [rehearsal] and roll_back = true under [watch] in the binding';
}
