// Opens an incident while a project's website redirects to itself, or lacks a protection that its files declare for
// another proxy. Planning refuses the latter, so it only happens to what an older Idunn deployed, or was restored.
// The same checks after each start find a database whose indexes could not be rebuilt.
import type { EngineApi, IncidentCode } from '@idunn/authority';
import { type Outcome, RoundLoop, type Timers } from '@idunn/kernel';

/** The first check reads each project's files again, so it waits until the daemon's start is over. */
const FIRST_LOOK_MS = 10_000;
const RETRY_MS = 300_000;

/** Returns a sentence for each thing that is wrong. */
type Check = (target: string, signal: AbortSignal) => Promise<Outcome<readonly string[]>>;

export interface WebsiteIncidentDeps {
  readonly engine: Pick<EngineApi, 'reportCauses' | 'subscribe'>;
  /** The projects that serve now. */
  readonly serving: () => readonly string[];
  readonly checks: ReadonlyMap<IncidentCode, Check>;
  readonly timers: Timers;
}

export function watchWebsites({ engine, serving, checks, timers }: WebsiteIncidentDeps) {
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
    if (!loop.stopped.aborted) engine.reportCauses(target, 'websites', causes, unsure);
  }

  const loop: RoundLoop = new RoundLoop(timers, async () => {
    // `look` adds a target again unless all is well. That waits for the next round.
    const round = [...due];
    for (const target of round) if (due.delete(target) && !loop.stopped.aborted) await look(target);
    return due.size > 0 ? RETRY_MS : null;
  });

  return {
    start(): void {
      for (const target of serving()) {
        due.add(target);
        engine.reportCauses(target, 'websites', new Map(), new Set(checks.keys()));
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
