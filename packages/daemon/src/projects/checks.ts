// Checks each project after the daemon's start and after each transaction, and reports what is wrong as incidents.
import type { EngineApi, IncidentCode } from '@idunn/authority';
import { type Outcome, RoundLoop, type Timers } from '@idunn/kernel';

/** A check may read each project's files, so the first one waits until the daemon's start is over. */
const FIRST_LOOK_MS = 10_000;
const RETRY_MS = 300_000;

/** Returns a sentence for each thing that is wrong. */
type Check = (target: string, signal: AbortSignal) => Promise<Outcome<readonly string[]>>;

interface CheckDeps {
  readonly engine: Pick<EngineApi, 'reportCauses' | 'subscribe'>;
  readonly source: Parameters<EngineApi['reportCauses']>[1];
  /** The projects to check now. */
  readonly projects: () => readonly string[];
  readonly checks: ReadonlyMap<IncidentCode, Check>;
  /** Repeats the checks at this interval. Without it, they repeat only after a finding or no answer. */
  readonly everyMs?: number;
  /** After a transaction, checks only a project whose incident that may have closed. */
  readonly isCostly?: true;
  readonly timers: Timers;
}

export function watchProjects({ engine, source, projects, checks, everyMs, isCostly, timers }: CheckDeps) {
  const due = new Set<string>();
  const troubled = new Set<string>();

  async function look(target: string): Promise<void> {
    const [causes, unsure] = [new Map<IncidentCode, string>(), new Set<IncidentCode>()];
    for (const [code, check] of projects().includes(target) ? checks : []) {
      // A silent machine throws, and proves nothing (I10).
      const found = await check(target, loop.stopped).catch(() => null);
      if (found?.ok !== true) unsure.add(code);
      else if (found.value.length > 0) causes.set(code, found.value.join(' '));
    }
    // A cause may end without a transaction, as with the restart after a crash.
    if (unsure.size > 0 || (causes.size > 0 && everyMs === undefined)) due.add(target);
    if (causes.size > 0) troubled.add(target);
    else troubled.delete(target);
    if (!loop.stopped.aborted) engine.reportCauses(target, source, causes, unsure);
  }

  const loop: RoundLoop = new RoundLoop(timers, async () => {
    // `look` adds a target again unless all is well. That waits for the next round.
    const round = [...due];
    for (const target of round) if (due.delete(target) && !loop.stopped.aborted) await look(target);
    return due.size > 0 ? RETRY_MS : null;
  });

  const regular = new RoundLoop(timers, () => {
    for (const target of [...projects(), ...troubled]) due.add(target);
    loop.runIn(0);
    return everyMs ?? null;
  });

  return {
    start(): void {
      for (const target of projects()) {
        due.add(target);
        engine.reportCauses(target, source, new Map(), new Set(checks.keys()));
      }
      loop.runIn(FIRST_LOOK_MS);
      regular.runIn(everyMs ?? null);
      engine.subscribe((event) => {
        if (event.event !== 'outcome' || (isCostly && !troubled.has(event.target))) return;
        due.add(event.target);
        loop.runIn(0);
      });
    },
    stop: (): Promise<unknown> => Promise.all([regular.stop(), loop.stop()]),
  };
}
