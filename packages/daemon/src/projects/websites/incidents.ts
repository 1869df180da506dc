// Runs checks of each project that serves, after the daemon's start and each command, and opens their incidents.
import type { EngineApi, IncidentCode } from '@idunn/authority';
import { type Outcome, RoundLoop, type Timers } from '@idunn/kernel';

/** The first check reads each project's files again, so it waits until the daemon's start is over. */
const FIRST_LOOK_MS = 10_000;
const RETRY_MS = 300_000;

/** Returns a sentence for each thing that is wrong. */
type Check = (target: string, signal: AbortSignal) => Promise<Outcome<readonly string[]>>;

export interface ProjectWatch {
  readonly engine: Pick<EngineApi, 'reportCauses' | 'subscribe'>;
  /** The projects that serve now. */
  readonly serving: () => readonly string[];
  readonly checks: ReadonlyMap<IncidentCode, Check>;
  readonly timers: Timers;
  readonly source: Parameters<EngineApi['reportCauses']>[1];
  /** Repeats the checks, if their cause can arise without a command. */
  readonly everyMs?: number;
}

export function watchProjects({ engine, serving, checks, timers, source, everyMs }: ProjectWatch) {
  const due = new Set<string>();

  async function look(target: string): Promise<void> {
    const [causes, unsure] = [new Map<IncidentCode, string>(), new Set<IncidentCode>()];
    for (const [code, check] of serving().includes(target) ? checks : []) {
      // A silent machine throws, and proves nothing (I10).
      const found = await check(target, loop.stopped).catch(() => null);
      if (found?.ok !== true) unsure.add(code);
      else if (found.value.length > 0) causes.set(code, found.value.join(' '));
    }
    // A cause may end without a transaction, as with the restart after a crash.
    if (unsure.size + causes.size > 0) due.add(target);
    if (!loop.stopped.aborted) engine.reportCauses(target, source, causes, unsure);
  }

  const loop: RoundLoop = new RoundLoop(timers, async () => {
    if (everyMs !== undefined) for (const target of serving()) due.add(target);
    // `look` adds a target again unless all is well. That waits for the next round.
    const round = [...due];
    for (const target of round) if (due.delete(target) && !loop.stopped.aborted) await look(target);
    return everyMs ?? (due.size > 0 ? RETRY_MS : null);
  });

  return {
    start(): void {
      for (const target of serving()) {
        due.add(target);
        engine.reportCauses(target, source, new Map(), new Set(checks.keys()));
      }
      loop.runIn(FIRST_LOOK_MS);
      engine.subscribe((event) => {
        if (event.event !== 'outcome') return;
        due.add(event.target);
        loop.runIn(0);
      });
    },
    stop: (): Promise<void> => loop.stop(),
  };
}
