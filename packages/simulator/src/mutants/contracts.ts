import { decide } from '@idunn/authority';
import { contracting, pairBetween } from '../contract-scenarios.ts';
import type { Mutant } from './mutant.ts';

export const CONTRACTS_MUTANTS: readonly Mutant[] = [
  {
    name: 'takes the allowance of one pair for that of another',
    breaks: 'contract',
    scenario: contracting(1, { revision: 7, allows: [1, 4] }),
    decide: (tx, e) =>
      decide(
        'allowBreaking' in tx.request ? { ...tx, request: { ...tx.request, allowBreaking: pairBetween([1, 7]) } } : tx,
        e,
      ),
  },
  {
    name: 'compares nothing for a rollback',
    breaks: 'contract',
    scenario: contracting(1, 3, { revision: 1, rollback: true }),
    decide(tx, e) {
      const bare = Object.entries(e.plans).map(([digest, plan]) => {
        const { contracts: _, ...rest } = plan;
        return [digest, rest] as const;
      });
      return decide(tx, tx.request.kind === 'rollback' ? { ...e, plans: Object.fromEntries(bare) } : e);
    },
  },
  {
    name: 'takes a checker without a verdict for one that agrees',
    breaks: 'contract',
    scenario: contracting(1, 6),
    ports: (ports) => ({
      ...ports,
      contracts: { check: async () => ({ ok: true, value: { verdict: 'compatible', because: '', words: [] } }) },
    }),
  },
];
