import type { OutcomeName, TargetRecord } from '@idunn/authority';
import type { Entry } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import { mayLie } from './allowed-faults.ts';
import { stopIntent } from './down.ts';
import { Announced } from './intents.ts';
import { forgottenEvents } from './restored.ts';
import type { Judged, Violation } from './types.ts';

/** The outcomes of a deployment that never got past its fence. */
const BEFORE_FENCE: ReadonlySet<OutcomeName> = new Set(['aborted', 'cancelled', 'expired', 'rejected']);

/** The activations that the lease and the route name. */
interface Named {
  readonly row: string | null;
  readonly route: string | null;
}
const NOBODY: Named = { row: null, route: null };

/**
 * I7: before the fence the incumbent is untouched, and a failed candidate leaves no trace on it. A serving process is
 * stopped only for a recorded handover, or because it reported `failed`. After a deployment that ended before its
 * fence, the lease and the route name the same activations as when it began.
 */
export function incumbent({ world, scenario }: Judged): readonly Violation[] {
  const announced = new Announced();
  const served = new Served(world);
  const forgottenEntries = forgottenEvents(world);
  // Lease and route cannot be compared in three kinds of scenario: a lying driver may have led the deployment past its
  // fence, a rival fleet may have taken over, or restored records may be out of date.
  const canCompare = !mayLie(scenario) && scenario.rival === undefined && scenario.restored === undefined;

  return world.ledger.entries.flatMap((entry): Violation[] => {
    const violation = (detail: string): Violation[] => [{ of: 'I7', atMs: entry.atMs, detail }];
    if (entry.kind === 'durable') announced.take(entry);

    // Read the tracker before it takes this entry, because it forgets a transaction that has ended.
    const before = entry.kind === 'told-ended' && canCompare ? served.before(entry) : null;
    const stopsServingProcess = entry.kind === 'ended' && entry.asked && served.isServing(entry.activation);
    if (!forgottenEntries.has(entry)) served.take(entry);

    if (before !== null && entry.kind === 'told-ended') {
      const { row, route } = namedAtEnd(entry);
      if (row !== before.row) return violation(`${entry.transaction} left the lease with ${row}, not ${before.row}`);
      if (route !== null && route !== before.route)
        return violation(`${entry.transaction} left the route with ${route}, not ${before.route}`);
    }

    if (!stopsServingProcess || announced.displaces(entry.activation)) return [];
    // The process reported `failed` itself, or a driver may have lied about it.
    if (world.processes.get(entry.activation)?.state === 'failed' || mayLie(scenario)) return [];
    return violation(`${entry.activation} served and was ended, and no handover had been written down`);
  });
}

const namedAtEnd = ({ row, route }: Extract<Entry, { kind: 'told-ended' }>): Named => ({
  row: row === 'nobody' ? null : row,
  route: route?.[0] ?? null,
});

/**
 * Tracks which process Idunn reports as serving each target, which ones the lease and the route name, and what each
 * deployment found when it began.
 */
class Served {
  readonly #world: World;
  /** The activation that Idunn last reported as serving, by target. */
  readonly #standing = new Map<string, string>();
  readonly #named = new Map<string, Named>();
  /** What each transaction found at its start. `alone` is false once anything else may have changed its target. */
  readonly #begun = new Map<string, Named & { readonly target: string; alone: boolean }>();
  /** The transaction that has locked each target. */
  readonly #owner = new Map<string, string>();

  constructor(world: World) {
    this.#world = world;
  }

  isServing(activation: string): boolean {
    return this.#standing.get(this.#targetOf(activation)) === activation;
  }

  /**
   * What the lease and the route named when the deployment began. Returns `null` if there is nothing to compare,
   * because the deployment got past its fence or something else changed the target.
   */
  before({ transaction, outcome }: Extract<Entry, { kind: 'told-ended' }>): Named | null {
    const begun = this.#begun.get(transaction);
    return begun?.alone === true && BEFORE_FENCE.has(outcome) ? begun : null;
  }

  take(entry: Entry): void {
    switch (entry.kind) {
      case 'row': {
        const target = entry.store.slice(0, entry.store.indexOf('/'));
        this.#named.set(target, { ...this.#of(target), row: entry.activation });
        return;
      }
      case 'routed': {
        const [route = null] = entry.activations;
        const target = this.#targetOf(route ?? '');
        this.#named.set(target, { ...this.#of(target), route });
        return;
      }
      case 'durable':
        for (const begun of this.#begun.values()) if (begun.target === stopIntent(entry)?.target) begun.alone = false;
        for (const { key, next } of entry.mutations) {
          if (key.kind !== 'target' || next === null) continue;
          this.#owner.set(key.id, (next as unknown as TargetRecord).takenBy ?? '');
        }
        return;
      // When the claim's standing changes, the region may replace the target's data.
      case 'standing':
        for (const begun of this.#begun.values()) if (begun.target === entry.target) begun.alone = false;
        return;
      case 'told-phase':
        return this.#begins(entry);
      case 'told-admitted':
      case 'told-restored':
      case 'told-ended':
        return this.#ends(entry);
      default:
        return;
    }
  }

  #targetOf = (activation: string): string => this.#world.activations.get(activation)?.target ?? '';
  #of = (target: string): Named => this.#named.get(target) ?? NOBODY;

  #begins({ target, transaction, phase }: Extract<Entry, { kind: 'told-phase' }>): void {
    // This check does not apply once a transaction is draining.
    if (phase === 'draining' || phase === 'complete') return;
    for (const [other, begun] of this.#begun) {
      if (other !== transaction && begun.target === target) begun.alone = false;
    }
    if (phase !== 'planned') return;
    // If another transaction has locked the target, that transaction may move the lease or the route meanwhile.
    const alone = ['', transaction].includes(this.#owner.get(target) ?? '');
    this.#begun.set(transaction, { ...this.#of(target), target, alone });
  }

  #ends(entry: Extract<Entry, { kind: 'told-admitted' | 'told-restored' | 'told-ended' }>): void {
    const { target, transaction, row, route } = entry;
    this.#begun.delete(transaction);
    const serving = row ?? route?.[0];
    const leavesServing = entry.kind !== 'told-ended' || entry.outcome === 'rolled-back';
    if (leavesServing && serving !== undefined) this.#standing.set(target, serving);
    // The target is stuck. The lease holder is relaunched again and again, or stopped for the next one.
    if (entry.kind === 'told-ended' && entry.outcome === 'operator-required') this.#standing.delete(target);
  }
}
