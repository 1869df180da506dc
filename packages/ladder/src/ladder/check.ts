import type { Code } from '@idunn/kernel';
import { isOf } from './generation-name.ts';
import { cycleIn } from './graph.ts';
import { basesOf, type Identity, identitiesOf } from './identity.ts';
import type { Slot } from './model.ts';

/** A path into the ladder document: keys and array indexes. */
export type LadderPath = readonly (string | number)[];

/** One inconsistency between the fields of a ladder. */
export interface LadderProblem {
  readonly code: Code;
  readonly path: LadderPath;
  /** In one sentence, without a full stop. */
  readonly message: string;
  /** The other field in the conflict. */
  readonly related?: LadderPath;
}

/** Finds everything ambiguous, unguarded or circular in a ladder, using the valid parts of each slot. */
export function ladderProblems(slots: readonly Partial<Slot>[]): readonly LadderProblem[] {
  return [...unguardedProduction(slots), ...ambiguities(slots), ...loseEdges(slots), ...circles(slots)];
}

/** A production slot that is not guarded is a contradiction. */
function unguardedProduction(slots: readonly Partial<Slot>[]): readonly LadderProblem[] {
  return slots.flatMap((slot, index) =>
    slot.role === 'production' && slot.guarded === false
      ? [
          {
            code: 'production-unguarded' as const,
            path: ['slots', index, 'guarded'],
            message: `${slot.name ?? 'this slot'} has the role production and is not guarded`,
            related: ['slots', index, 'role'],
          },
        ]
      : [],
  );
}

/** Finds texts that identify two slots, in any of their fields. */
function ambiguities(slots: readonly Partial<Slot>[]): readonly LadderProblem[] {
  const claims = slots.flatMap((slot, index) => identitiesOf(slot).map((identity) => ({ ...identity, slot: index })));
  const firstOf = new Map<string, (typeof claims)[number]>();
  const found = new Map<string, LadderProblem>();
  const clash = (claim: Identity & { slot: number }, other: Identity & { slot: number }, how: string): void => {
    const path = pathOf(claim);
    const message = `${claim.text} ${how} ${slots[other.slot]?.name ?? 'another slot'}`;
    found.set(path.join('.'), { code: 'slot-ambiguous', path, message, related: pathOf(other) });
  };
  for (const claim of claims) {
    const first = firstOf.get(claim.text);
    if (first === undefined) firstOf.set(claim.text, claim);
    else if (first.slot !== claim.slot) clash(claim, first, `is ${FIELDS[first.field]}`);
  }
  for (const claim of claims.filter(({ field }) => field !== 'hosts')) {
    const owner = slots.findIndex(
      (slot, index) => index !== claim.slot && basesOf(slot).some((base) => isOf(base, claim.text)),
    );
    const name = { text: '', field: 'name', slot: owner } as const;
    if (owner >= 0) clash(claim, name, 'has the name of a generation of');
  }
  return [...found.values()];
}

const FIELDS = {
  name: 'already the name of',
  namespace: 'already the namespace of',
  hosts: 'already a host of',
  aliases: 'already an identity of',
} as const;

const pathOf = ({ slot, field, index }: Identity & { slot: number }): LadderPath => [
  'slots',
  slot,
  field,
  ...(index === undefined ? [] : [index]),
];

function loseEdges(slots: readonly Partial<Slot>[]): readonly LadderProblem[] {
  const names = slots.flatMap(({ name }) => name ?? []);
  return slots.flatMap(({ promotes_to: edges = [] }, index) =>
    edges.flatMap((to, at) =>
      names.includes(to)
        ? []
        : [
            {
              code: 'undefined-reference' as const,
              path: ['slots', index, 'promotes_to', at],
              message: `no slot is named ${to}; there are ${names.join(', ')}`,
            },
          ],
    ),
  );
}

function circles(slots: readonly Partial<Slot>[]): readonly LadderProblem[] {
  const edges = new Map(slots.flatMap(({ name, promotes_to: to = [] }) => (name === undefined ? [] : [[name, to]])));
  const cycle = cycleIn(edges);
  if (cycle === null) return [];
  const index = slots.findIndex(({ name }) => name === cycle[0]);
  const message = `code would move in a circle: ${cycle.join(' → ')}`;
  return [{ code: 'ladder-cycle', path: ['slots', index, 'promotes_to'], message }];
}
