import type { TargetRecord } from '@idunn/authority';
import type { Entry } from '../world/ledger.ts';
import { ELSEWHERE } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import { mayLie } from './allowed-faults.ts';
import { forgotten, forgottenEvents } from './restored.ts';
import type { Judged, Violation } from './types.ts';

/** How long a process's death may go unnoticed. */
const UNHEARD_MS = 1_000;

/**
 * Checks I10: something that was not found, timed out or could not be read never counts as stopped, dead, healthy or
 * admitted. Idunn's reports on each process are compared with what really happened. A process reported as dead must
 * have exited, and a process reported as admitted must be alive. If Idunn reports that no process is left, neither the
 * lease nor the route may name one.
 */
export function absence({ world, scenario }: Judged): readonly Violation[] {
  // Skip these scenarios: Idunn believes a lying driver, and another fleet's actions are not reported here.
  if (mayLie(scenario) || scenario.rival !== undefined) return [];
  const history = new History(world);
  return world.ledger.entries.flatMap((entry): Violation[] => {
    const detail = history.contradicts(entry);
    history.take(entry);
    return detail === null ? [] : [{ of: 'I10', atMs: entry.atMs, detail }];
  });
}

/** What has really happened so far, and which activation Idunn shows as serving. */
class History {
  readonly #world: World;
  readonly #alive = new Set<string>();
  readonly #endedMs = new Map<string, number>();
  /** For each target, the time of its last unrequested exit. */
  readonly #lostMs = new Map<string, number>();
  readonly #begunMs = new Map<string, number>();
  /**
   * The activation that the status shows as serving each target. Read from the records, because a dying engine's events
   * are lost.
   */
  readonly #onDuty = new Map<string, string>();

  readonly #forgotten: ReadonlySet<string>;
  readonly #unrecorded: ReadonlySet<Entry>;

  constructor(world: World) {
    this.#world = world;
    this.#unrecorded = forgottenEvents(world);
    this.#forgotten = forgotten(world);
  }

  take(entry: Entry): void {
    switch (entry.kind) {
      case 'started':
        this.#alive.add(entry.activation);
        return;
      case 'ended':
        this.#alive.delete(entry.activation);
        this.#endedMs.set(entry.activation, entry.atMs);
        // After the records were restored from a backup, a stop that was requested after that backup counts as
        // unrequested.
        if (!entry.asked || this.#unrecorded.has(entry))
          this.#lostMs.set(this.#world.activations.get(entry.activation)?.target ?? '', entry.atMs);
        return;
      case 'told-phase':
        if (!this.#begunMs.has(entry.transaction)) this.#begunMs.set(entry.transaction, entry.atMs);
        return;
      case 'durable':
        for (const { key, next } of entry.mutations) {
          if (key.kind !== 'target' || next === null) continue;
          const { stranded, admitted } = next as unknown as TargetRecord;
          const served = stranded ?? admitted;
          if (served !== null) this.#onDuty.set(key.id, served.document.activation);
        }
        return;
      default:
        return;
    }
  }

  contradicts(entry: Entry): string | null {
    switch (entry.kind) {
      case 'told-phase':
        return this.#checkRestart(entry);
      case 'told-admitted':
      case 'told-restored': {
        const named = entry.row ?? entry.route?.[0] ?? null;
        const endedMs = named === null ? undefined : this.#endedMs.get(named);
        if (endedMs === undefined || entry.atMs - endedMs <= UNHEARD_MS) return null;
        return `${named} was told admitted, and had ended ${entry.atMs - endedMs} ms before`;
      }
      case 'told-ended':
        return this.#checkExit(entry) ?? this.#checkNothingLeft(entry);
      default:
        return null;
    }
  }

  /** Checks what a restart reports about the process that it replaces. */
  #checkRestart({ target, note, transaction, phase }: Extract<Entry, { kind: 'told-phase' }>): string | null {
    if (phase !== 'activation-issued' || note !== 'died' || this.#begunMs.has(transaction)) return null;
    const served = this.#onDuty.get(target);
    return served !== undefined && this.#alive.has(served) ? `${served} was told dead, and lives` : null;
  }

  /** Checks that a report of `candidate-exited` follows a real, unrequested exit during that transaction. */
  #checkExit({ target, transaction, code, atMs }: Extract<Entry, { kind: 'told-ended' }>): string | null {
    const begunMs = this.#begunMs.get(transaction);
    if (code !== 'candidate-exited' || begunMs === undefined) return null;
    const lostMs = this.#lostMs.get(target);
    if (lostMs !== undefined && lostMs >= begunMs && lostMs <= atMs) return null;
    return `a launch of ${transaction} was told exited, and none had`;
  }

  /** Checks that a transaction leaves no activation in the lease or route of a target that has never admitted one. */
  #checkNothingLeft({
    target,
    transaction,
    outcome,
    row,
    route,
  }: Extract<Entry, { kind: 'told-ended' }>): string | null {
    if (outcome === 'operator-required' || this.#onDuty.has(target)) return null;
    const all = [...(row === null || row === 'nobody' ? [] : [row]), ...(route ?? [])];
    // Data that a region has installed names another machine's activation, which is not a violation.
    const named = all.filter((activation) => !this.#forgotten.has(activation) && activation !== ELSEWHERE.activation);
    return named.length === 0 ? null : `${transaction} was told ${outcome}, and ${named[0]} is left named`;
  }
}
