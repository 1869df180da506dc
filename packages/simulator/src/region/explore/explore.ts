import { decideService, isSameRun } from '@idunn/region';
import type { RegionPromise } from '../checkers/violation.ts';
import { BrokenPromise } from './actions.ts';
import { StateKeys } from './keys.ts';
import { beginning, copied, type ExploredState, type RegionBudget, runOf } from './state.ts';
import { stepsOf } from './steps.ts';

/** A search that finds more states than this is in a loop that never returns to a known state. */
const STATES_LIMIT = 6_000_000;

export interface RegionFinding {
  readonly of: RegionPromise;
  readonly detail: string;
  /** The shortest path to the finding. */
  readonly trace: readonly string[];
}

export interface Explored {
  readonly states: number;
  readonly steps: number;
  readonly highestStamp: number;
  /** The search stops at the first finding. */
  readonly finding: RegionFinding | null;
}

/** How a state was first reached, and the states that lead to it without a fault. */
interface Node {
  readonly parent: Node | null;
  readonly step: string;
  readonly faultlessFrom: Node[];
  /** The service is served in this state, or a path without faults leads to a state in which it is. */
  isWell: boolean;
}

/** Explores every state of two members and one service, breadth first, with the real claim decision. */
export function exploreRegion(budget: RegionBudget, decide: typeof decideService = decideService): Explored {
  const keys = new StateKeys();
  const first = beginning(budget);
  const root: Node = { parent: null, step: '', faultlessFrom: [], isWell: true };
  const nodes = new Map([[keys.of(first), root]]);
  const counts = { steps: 0, highestStamp: 1 };
  const ended = (finding: RegionFinding | null): Explored => ({ states: nodes.size, ...counts, finding });
  let frontier = [{ state: first, node: root }];
  while (frontier.length > 0) {
    const next: typeof frontier = [];
    for (const { state, node } of frontier) {
      for (const { name, isFaultless, after } of successorsOf(state, decide, `#${counts.steps + 1}`)) {
        counts.steps += 1;
        if (after instanceof BrokenPromise)
          return ended({ of: after.of, detail: after.message, trace: [...to(node), name] });
        const key = keys.of(after);
        const reached = nodes.get(key) ?? { parent: node, step: name, faultlessFrom: [], isWell: isServed(after) };
        if (isFaultless) reached.faultlessFrom.push(node);
        if (nodes.has(key)) continue;
        nodes.set(key, reached);
        next.push({ state: after, node: reached });
        counts.highestStamp = Math.max(counts.highestStamp, after.claim.stamp);
      }
      if (nodes.size > STATES_LIMIT) return ended({ of: 'fault', detail: 'the states do not end', trace: to(node) });
    }
    frontier = next;
  }
  const stuck = firstStuck([...nodes.values()]);
  return ended(stuck === undefined ? null : { of: 'somewhere', detail: 'it is never served again', trace: to(stuck) });
}

function* successorsOf(
  state: ExploredState,
  decide: typeof decideService,
  freshId: string,
): Iterable<{ readonly name: string; readonly isFaultless: boolean; readonly after: ExploredState | BrokenPromise }> {
  for (const [index, member] of state.members.entries()) {
    for (const { name, spends, take } of stepsOf(state, member, decide, freshId)) {
      if (spends !== undefined && state.budget[spends] === 0) continue;
      const after = copied(state);
      if (spends !== undefined) after.budget = { ...state.budget, [spends]: state.budget[spends] - 1 };
      const step = { name: `${member.name}: ${name}`, isFaultless: spends === undefined };
      try {
        take(after, after.members[index] ?? member);
        yield { ...step, after };
      } catch (fault) {
        if (!(fault instanceof BrokenPromise)) throw fault;
        yield { ...step, after: fault };
      }
    }
  }
}

const isServed = ({ claim, members, late, moveOf }: ExploredState): boolean =>
  claim.settled &&
  late.length === 0 &&
  moveOf !== claim.stamp &&
  members.some((member) => member.isRunning && member.copier === claim.stamp && isSameRun(runOf(member), claim.home));

function firstStuck(nodes: readonly Node[]): Node | undefined {
  const well = nodes.filter(({ isWell }) => isWell);
  for (const node of well) {
    for (const before of node.faultlessFrom) {
      if (!before.isWell) well.push(before);
      before.isWell = true;
    }
  }
  return nodes.find(({ isWell }) => !isWell);
}

const to = (node: Node): readonly string[] => (node.parent === null ? [] : [...to(node.parent), node.step]);
