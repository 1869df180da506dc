import type { Violation } from '../checkers/types.ts';
import { beginning } from './beginning.ts';
import { broken, settled } from './checks.ts';
import type { Small } from './kinds.ts';
import { Moves, type Transition } from './moves.ts';
import { type Sealed, type State, seal } from './state.ts';

/** A violation, and the steps that led to it. */
export interface Finding extends Violation {
  readonly trace: readonly string[];
}

export interface Exploration {
  readonly name: string;
  readonly states: number;
  readonly transitions: number;
  /** The length of the shortest path to the farthest state. */
  readonly depth: number;
  readonly settled: number;
  readonly phases: readonly string[];
  readonly outcomes: readonly string[];
  /** Whether every state was explored. */
  readonly whole: boolean;
  readonly findings: readonly Finding[];
}

export interface Bounds {
  /** The exploration gives up after this many states. */
  readonly states?: number;
  /** Re-expands one in this many revisited states, to check that it has the same successors. */
  readonly verifyEvery?: number;
}

/** The exploration stops after this many findings. */
const FINDINGS_LIMIT = 5;

/** Explores every state of a small world, breadth first. Then checks that each of them can still settle. */
export async function explore(
  small: Small,
  { states = 5_000_000, verifyEvery = 0 }: Bounds = {},
): Promise<Exploration> {
  const graph = new Graph(small);
  await graph.run(states, verifyEvery);
  return graph.told();
}

/** A stored state, and how it was reached. */
interface Node {
  readonly from: number;
  readonly by: string;
  /** States that follow without anything going wrong. */
  readonly faultless: number[];
  readonly isSettled: boolean;
}

class Graph {
  readonly #small: Small;
  readonly #moves: Moves;
  readonly #numbers = new Map<string, number>();
  readonly #nodes: Node[] = [];
  #level: { readonly at: number; readonly sealed: Sealed }[] = [];
  #next: { readonly at: number; readonly sealed: Sealed }[] = [];
  #transitions = 0;
  #depth = 0;
  #again = 0;
  readonly #phases = new Set<string>();
  readonly #outcomes = new Set<string>();
  readonly #findings: Finding[] = [];

  constructor(small: Small) {
    this.#small = small;
    this.#moves = new Moves(small);
  }

  async run(statesLimit: number, verifyEvery: number): Promise<void> {
    this.#number(await beginning(this.#small), -1, 'it begins');
    while (this.#next.length > 0 && this.#nodes.length < statesLimit && this.#findings.length < FINDINGS_LIMIT) {
      this.#level = this.#next;
      this.#next = [];
      for (const { at, sealed } of this.#level) await this.#expand(at, sealed, verifyEvery);
      this.#depth += 1;
    }
    if (this.#next.length === 0 && this.#findings.length === 0) this.#liveness();
  }

  told(): Exploration {
    return {
      name: this.#small.name,
      states: this.#nodes.length,
      transitions: this.#transitions,
      depth: this.#depth,
      settled: this.#nodes.filter(({ isSettled }) => isSettled).length,
      phases: [...this.#phases],
      outcomes: [...this.#outcomes].sort(),
      whole: this.#next.length === 0,
      findings: this.#findings,
    };
  }

  async #expand(at: number, sealed: Sealed, verifyEvery: number): Promise<void> {
    for (const { to, by, isFault } of await this.#stepsFrom(sealed, at)) {
      const knownNumber = this.#numbers.get(to.print);
      const number = knownNumber ?? this.#number(to, at, by);
      if (!isFault) this.#nodes[at]?.faultless.push(number);
      if (knownNumber === undefined || verifyEvery === 0 || knownNumber >= at) continue;
      this.#again += 1;
      if (this.#again % verifyEvery === 0) await this.#verify(knownNumber, to);
    }
  }

  /** Checks that a revisited state has the same successors as the first time. */
  async #verify(knownNumber: number, revisited: Sealed): Promise<void> {
    const firstSuccessors = new Set(this.#nodes[knownNumber]?.faultless);
    const faultlessSteps = (await this.#stepsFrom(revisited, knownNumber)).filter(({ isFault }) => !isFault);
    const newStep = faultlessSteps.find(({ to }) => !firstSuccessors.has(this.#numbers.get(to.print) ?? -1));
    if (newStep !== undefined)
      this.#find(knownNumber, newStep.by, { of: 'fault', atMs: 0, detail: 'it goes on otherwise than before' });
  }

  /**
   * Finds every path to the next stored states. A state in which the engine has a decision pending is normally not
   * stored: the search continues through the decision, and through every move that may precede it.
   */
  async #stepsFrom(sealed: Sealed, at: number): Promise<readonly { to: Sealed; by: string; isFault: boolean }[]> {
    const steps = [];
    /** The unstored states seen so far, by fingerprint. The value is true if only paths with a fault led there. */
    const intermediates = new Map<string, boolean>();
    const pending = [{ sealed, by: '', isFault: false }];
    for (let here = pending.pop(); here !== undefined; here = pending.pop()) {
      for (const move of await this.#moves.of(here.sealed)) {
        const by = here.by === '' ? move.name : `${here.by}; ${move.name}`;
        this.#look(at, here.sealed.state, move, by);
        const step = { sealed: seal(move.to), by, isFault: here.isFault || move.isFault };
        const { print, state } = step.sealed;
        if (state.memory?.due !== true || (state.about === null && this.#small.fine)) {
          steps.push({ ...step, to: step.sealed });
          continue;
        }
        // A path without a fault takes priority over a path with one.
        if (intermediates.get(print) === false || intermediates.get(print) === step.isFault) continue;
        intermediates.set(print, step.isFault);
        pending.push(step);
      }
    }
    return steps;
  }

  /** Counts one transition, and checks it for violations. */
  #look(at: number, from: State, move: Transition, by: string): void {
    this.#transitions += 1;
    for (const event of move.told) {
      if (event.event === 'phase') this.#phases.add(event.phase);
      if (event.event === 'outcome')
        this.#outcomes.add(`${event.outcome}${event.refusal === null ? '' : `: ${event.refusal.code}`}`);
    }
    for (const violation of broken(this.#small, from, move)) this.#find(at, by, violation);
  }

  /** Stores a new state, queues it for the next level, and returns its number. */
  #number(sealed: Sealed, from: number, by: string): number {
    const number = this.#nodes.length;
    this.#numbers.set(sealed.print, number);
    this.#nodes.push({ from, by, faultless: [], isSettled: settled(this.#small, sealed.state) });
    this.#next.push({ at: number, sealed });
    return number;
  }

  /** Checks that, once faults stop, every state can reach a settled one. */
  #liveness(): void {
    // Walk backwards from the settled states, along the steps without a fault.
    const predecessors: number[][] = this.#nodes.map(() => []);
    this.#nodes.forEach(({ faultless }, at) => faultless.forEach((to) => predecessors[to]?.push(at)));
    const canSettle = new Set<number>();
    const pending = this.#nodes.flatMap(({ isSettled }, at) => (isSettled ? [at] : []));
    for (let at = pending.pop(); at !== undefined; at = pending.pop()) {
      if (canSettle.has(at)) continue;
      canSettle.add(at);
      pending.push(...(predecessors[at] ?? []));
    }

    const stuck = this.#nodes.findIndex((_, at) => !canSettle.has(at));
    if (stuck < 0) return;
    const stuckCount = this.#nodes.length - canSettle.size;
    this.#find(stuck, '', {
      of: 'ends',
      atMs: 0,
      detail: `from here, and from ${stuckCount} states in all, nothing settles`,
    });
  }

  /** Records a violation with the steps that lead to it from the beginning. */
  #find(at: number, by: string, violation: Violation): void {
    const trace = by === '' ? [] : [by];
    for (let number = at; number >= 0; number = this.#nodes[number]?.from ?? -1)
      trace.unshift(this.#nodes[number]?.by ?? '');
    this.#findings.push({ ...violation, trace });
  }
}
