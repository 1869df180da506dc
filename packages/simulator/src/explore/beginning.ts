import { EMPTY_HANDS } from './draft.ts';
import { NO_FAULTS, refs, type Small } from './kinds.ts';
import { Moves } from './moves.ts';
import { type Sealed, type State, seal } from './state.ts';
import { EMPTY } from './world.ts';

/** A world without faults must come to rest within this many steps. */
const STEPS_LIMIT = 400;
const MOMENT = 'a moment passes';

/** The state that an exploration begins in: the incumbent serves, and the deployment was asked for. */
export async function beginning(small: Small): Promise<Sealed> {
  const moves = new Moves({ ...small, decide: undefined, decideContinuity: undefined });
  const [incumbent, candidate] = refs(small);
  const empty: State = {
    nowMs: 1_000_000,
    records: new Map(),
    world: EMPTY,
    memory: null,
    hands: EMPTY_HANDS,
    about: null,
    budget: NO_FAULTS,
  };
  const submit = async (current: State, ref: string): Promise<State> => moves.submit(seal(current), ref);
  const served = small.incumbent === null ? empty : await runUntilRest(moves, await submit(empty, incumbent));
  const begun = small.candidate === null ? served : await submit(served, candidate);
  return seal({ ...begun, budget: small.budget });
}

/** Runs without faults until nothing more can happen. */
async function runUntilRest(moves: Moves, from: State): Promise<State> {
  let current = seal(from);
  for (let steps = 0; steps < STEPS_LIMIT; steps += 1) {
    const possibleMoves = await moves.of(current);
    // Time passes only if no other move changes the state.
    const ordered = [
      ...possibleMoves.filter(({ name }) => name !== MOMENT),
      ...possibleMoves.filter(({ name }) => name === MOMENT),
    ];
    const next = ordered.map(({ to }) => seal(to)).find(({ print }) => print !== current.print);
    if (next === undefined) return current.state;
    current = next;
  }
  throw new Error('the world does not come to rest');
}
