import type { RecordOf, TargetRecord, TransactionRecord } from '@idunn/authority';
import type { Entry } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import { RESTORES, stopIntent } from './down.ts';
import type { Violation } from './types.ts';

/** The intents that were recorded before their effects. */
export class Announced {
  readonly launches = new Set<string>();
  /** Activations that continuity creates in advance. */
  readonly spares = new Set<string>();
  readonly incarnations = new Set<string>();
  readonly #moves = new Set<string>();
  readonly #successors = new Set<string>();
  readonly #predecessors = new Map<string, number>();
  /** Whether the last transaction to replace each activation was an automatic restart. */
  readonly #broughtBack = new Map<string, boolean>();
  /** Targets whose lease may be released with no successor. */
  readonly #emptied = new Set<string>();

  take(entry: Extract<Entry, { kind: 'durable' }>): void {
    const { mutations, atMs } = entry;
    const stopped = stopIntent(entry) ?? stopIntent(entry, RESTORES);
    if (stopped !== null) this.#stop(stopped, atMs);
    for (const { key, next } of mutations) {
      if (next === null) continue;
      if (key.kind === 'activation') this.launches.add(key.id);
      if (key.kind === 'continuity') this.#spare(next as unknown as RecordOf<'continuity'>);
      if (key.kind === 'incarnation') this.incarnations.add(key.id);
      if (key.kind === 'transaction') this.#passage(next as unknown as TransactionRecord, atMs);
    }
  }

  #stop({ target, admitted, stranded }: TargetRecord, atMs: number): void {
    this.#emptied.add(target);
    for (const replica of [admitted, stranded]) {
      if (replica !== null && !this.displaces(replica.document.activation)) {
        this.#predecessors.set(replica.document.activation, atMs);
      }
    }
  }

  #spare({ spare }: RecordOf<'continuity'>): void {
    if (spare !== null) this.spares.add(spare.activation);
  }

  #passage({ target, state, request, migration }: TransactionRecord, atMs: number): void {
    if (migration?.restoreEpoch !== undefined) this.#moves.add(`${target} ${migration.restoreEpoch} null`);
    if (state.phase === 'returning' && state.passage === null) this.#emptied.add(target);
    if (!('passage' in state) || state.passage === null) return;
    const { move, successor, predecessors } = state.passage;
    if (move !== null) this.#moves.add(`${target} ${move.to.epoch} ${move.to.activation}`);
    // A move across several stores first takes the lease from everybody.
    if (move !== null) this.#moves.add(`${target} ${move.to.epoch} null`);
    this.#successors.add(successor.launch.id);
    for (const { document } of predecessors) {
      const { activation } = document;
      this.#predecessors.set(activation, this.#predecessors.get(activation) ?? atMs);
      this.#broughtBack.set(activation, request.kind === 'continuity');
    }
  }

  moves(store: string, epoch: number, activation: string | null): boolean {
    const target = store.slice(0, store.indexOf('/'));
    return this.#moves.has(`${target} ${epoch} ${activation}`) || (activation === null && this.#emptied.has(target));
  }

  routes = (activation: string): boolean => this.#successors.has(activation);
  displaces = (activation: string): boolean => this.#predecessors.has(activation);
  isBroughtBack = (activation: string): boolean => this.#broughtBack.get(activation) === true;
  /** When the intent to replace the activation was first recorded. */
  displacesSinceMs = (activation: string): number | undefined => this.#predecessors.get(activation);
}

/**
 * I6: intent is durable before an effect. Every launch, publication, fence, grant and route change was recorded first,
 * so that the next engine knows of it if this one dies. The check uses what was on the simulated disk at that moment.
 */
export function intents(world: World): readonly Violation[] {
  const announced = new Announced();
  return world.ledger.entries.flatMap((entry): Violation[] => {
    const unless = (known: boolean, detail: string): Violation[] =>
      known ? [] : [{ of: 'I6', atMs: entry.atMs, detail: `${detail}, and no record had said so` }];
    switch (entry.kind) {
      case 'durable':
        announced.take(entry);
        return [];
      case 'minted': {
        const { activation: id } = entry;
        return unless(announced.launches.has(id) || announced.spares.has(id), `${id} was minted`);
      }
      case 'started':
        return unless(announced.launches.has(entry.activation), `${entry.activation} was started`);
      case 'expected':
        return unless(announced.incarnations.has(entry.incarnation), `${entry.incarnation} was published`);
      case 'asked':
        return unless(announced.displaces(entry.activation), `${entry.activation} was asked to give its lease up`);
      case 'row': {
        const { store, epoch, activation } = entry;
        return unless(announced.moves(store, epoch, activation), `${store} names ${activation} at ${epoch}`);
      }
      case 'routed':
        return entry.activations.flatMap((id) => unless(announced.routes(id), `${id} was routed`));
      default:
        return [];
    }
  });
}
