import { decide } from '@idunn/authority';
import { conflicting, depending } from '../dependency-scenarios.ts';
import type { Mutant } from './mutant.ts';

const trusting: typeof decide = (tx, e) => decide(tx, { ...e, graph: { neighbours: [], providers: { events: null } } });

export const RELATIONS_MUTANTS: readonly Mutant[] = [
  {
    name: 'starts a program because its provider is configured',
    breaks: 'graph',
    scenario: depending('bootstrap', { app: 10, db: 600 }),
    decide: trusting,
  },
  {
    name: 'promotes a program because its provider is configured',
    breaks: 'graph',
    scenario: depending('required', { app: 10, db: 600 }),
    decide: trusting,
  },
  {
    name: 'looks for conflicts only when it plans',
    breaks: 'graph',
    scenario: conflicting({ app: 10, other: 10 }),
    decide: (tx, e) => (tx.state.phase === 'planned' ? decide(tx, e) : trusting(tx, e)),
  },
];
