import type { HomeStanding } from '@idunn/authority';
import type { Entry } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import type { Judged, Violation } from './types.ts';

/** The time allowed between reading the claim's standing and taking the action that the standing permitted. */
const SLACK_MS = 5;

/**
 * R1: nothing starts without the claim. A grant needs the claim, an announced package and an epoch of the stamp.
 * Nothing writes after a leave has returned, a failed arrival leaves no process, and every move returns.
 */
export function claimed({
  world,
  scenario,
  ended,
}: Pick<Judged, 'world' | 'scenario' | 'ended'>): readonly Violation[] {
  if (scenario.home === undefined) return [];
  const { target } = scenario.home;
  const claim = new Claim(world, target);
  const jobs = Map.groupBy(world.jobRuns, ({ ledgerAt }) => ledgerAt);
  const violations = world.ledger.entries.flatMap((entry, index): Violation[] => {
    const runs = (jobs.get(index) ?? []).map(({ job, startedMs }) => claim.whyNotStart(`the job ${job}`, startedMs));
    const details = [...runs, claim.take(entry)].filter((detail) => detail !== null);
    return details.map((detail) => ({ of: 'R1', atMs: entry.atMs, detail }));
  });
  return ended
    ? violations
    : [...violations, { of: 'ends', atMs: world.time.nowMs, detail: `a move of ${target} never ended` }];
}

class Claim {
  readonly #world: World;
  readonly #target: string;
  readonly #announced = new Set<string>();
  #standing: HomeStanding = { kind: 'unclaimed' };
  #sinceMs = 0;
  #isArriving = false;
  #hasLeft = false;
  /** The region has pinned a copy with every write so far. */
  #isPinned = false;

  constructor(world: World, target: string) {
    this.#world = world;
    this.#target = target;
  }

  /** Returns the violation that this entry causes, or `null`. */
  take(entry: Entry): string | null {
    if ('activation' in entry && this.#world.activations.get(entry.activation ?? '')?.target !== this.#target)
      return null;
    switch (entry.kind) {
      case 'standing':
        this.#standing = entry.standing;
        this.#sinceMs = entry.atMs;
        this.#isArriving = false;
        return null;
      case 'announced':
        this.#announced.add(entry.revision);
        return null;
      case 'move':
        return this.#moved(entry);
      case 'started':
        // The candidate of a first deployment warms before the first claim.
        return this.#standing.kind === 'unclaimed' ? null : this.whyNotStart(entry.activation, entry.atMs);
      case 'granted':
        return this.whyNotStart(entry.activation, entry.atMs) ?? this.#whyNotGrant(entry);
      case 'pinned':
        this.#isPinned = true;
        return null;
      case 'migration':
        if (entry.target !== this.#target) return null;
        if (this.#hasLeft) return 'a migration went on after its service had left';
        return entry.step === 'began' && !this.#isPinned ? 'a migration began without a pinned copy (R10)' : null;
      case 'write':
        this.#isPinned = false;
        return this.#hasLeft ? `${entry.activation} wrote after its service had left` : null;
      default:
        return null;
    }
  }

  whyNotStart(what: string, atMs: number): string | null {
    const { kind } = this.#standing;
    if (this.#hasLeft) return `${what} was let run after its service had left`;
    if (kind === 'here' || (kind === 'moving' && this.#isArriving) || atMs - this.#sinceMs <= SLACK_MS) return null;
    return `${what} was let run while the claim was ${kind}`;
  }

  #whyNotGrant({ activation, epoch }: Extract<Entry, { kind: 'granted' }>): string | null {
    const stamp = 'stamp' in this.#standing ? this.#standing.stamp : 0;
    if (epoch < stamp * 1_000_000) return `${activation} got the epoch ${epoch} under the stamp ${stamp}`;
    const incarnation = this.#world.activations.get(activation)?.incarnation;
    const revision = incarnation && this.#world.projections.get(incarnation)?.expected.revision;
    return revision === undefined || this.#announced.has(revision) ? null : `${activation} was never announced`;
  }

  #moved({ step, living }: Extract<Entry, { kind: 'move' }>): string | null {
    if (step === 'asked' || step === 'left') this.#hasLeft = step === 'left';
    if (step !== 'adopted') this.#isArriving = step === 'asked' || step === 'arrived';
    const isAlone = (step !== 'failed' && step !== 'adopted') || living.length === 0;
    return isAlone ? null : `${living.join(' and ')} ran when the arrival was ${step}`;
  }
}
