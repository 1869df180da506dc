import type { TargetRecord } from '@idunn/authority';
import { startsWithMark } from '@idunn/kernel/messages';
import type { Entry } from '../world/ledger.ts';
import { mayLie } from './allowed-faults.ts';
import type { Judged, Violation } from './types.ts';

/** How long a deployment may wait for a missing verdict of the observer. */
const PATIENCE_MS = 30_000;

/**
 * I4: after the observer returns, it must judge every admitted, running process before the graph changes, unless the
 * wait has timed out. Its verdicts from before the outage do not count. The observer's own target is exempt.
 */
export function disclosed({ world, scenario }: Judged): readonly Violation[] {
  // Skip these scenarios: Idunn believes a lying driver, and restored records name other processes.
  if (mayLie(scenario) || scenario.rival !== undefined || scenario.restored !== undefined) return [];
  const history = new History(scenario.observerTarget ?? null);
  return world.ledger.entries.flatMap((entry): Violation[] => {
    const unjudged = history.begins(entry) ? history.unjudged(entry.atMs) : [];
    history.take(entry);
    return unjudged.map((activation) => ({
      of: 'I4',
      atMs: entry.atMs,
      detail: `the graph was to change before the observer, which was back, had judged ${activation}`,
    }));
  });
}

class History {
  readonly #observerTarget: string | null;
  #backMs: number | null = null;
  readonly #alive = new Set<string>();
  /** The processes that were running when the observer came back, and have not been judged since. */
  readonly #unjudged = new Set<string>();
  readonly #targets = new Map<string, Pick<TargetRecord, 'admitted' | 'stranded' | 'takenBy' | 'restart'>>();

  constructor(observerTarget: string | null) {
    this.#observerTarget = observerTarget;
  }

  /** Whether this entry shows that a deployment begins to change the graph. */
  begins(entry: Entry): boolean {
    if (entry.kind !== 'told-phase' || entry.target === this.#observerTarget) return false;
    // An arrival brings back a service that is down, so like a restart it does not wait.
    return entry.phase === 'expected-published' && !startsWithMark(entry.note, 'stamp');
  }

  unjudged(atMs: number): readonly string[] {
    if (this.#backMs === null || atMs - this.#backMs >= PATIENCE_MS) return [];
    return [...this.#targets].flatMap(([target, { admitted, stranded, takenBy, restart }]) => {
      const activation = admitted?.document.activation;
      // If another process holds the target's lease, the admitted process is not serving and needs no verdict.
      if (activation === undefined || stranded !== null || takenBy !== null || restart !== null) return [];
      return target !== this.#observerTarget && this.#unjudged.has(activation) ? [activation] : [];
    });
  }

  take(entry: Entry): void {
    switch (entry.kind) {
      case 'observer':
        this.#backMs = entry.up ? entry.atMs : null;
        this.#unjudged.clear();
        for (const activation of this.#alive) this.#unjudged.add(activation);
        return;
      case 'judged':
        this.#unjudged.delete(entry.activation);
        return;
      case 'started':
        this.#alive.add(entry.activation);
        return;
      case 'ended':
        this.#alive.delete(entry.activation);
        this.#unjudged.delete(entry.activation);
        return;
      case 'durable':
        for (const { key, next } of entry.mutations) {
          if (key.kind === 'target' && next !== null) this.#targets.set(key.id, next as unknown as TargetRecord);
        }
        return;
      default:
        return;
    }
  }
}
