import type { EnginePorts } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { ok } from '@idunn/kernel';
import { twoDeploys } from '../scenario.ts';
import { refOf } from '../world/sources.ts';
import type { Mutant } from './mutant.ts';

/** I11: compiles the recipe's request into the plan without checking that the binding grants it. */
const granting =
  (change: (plan: Plan) => Plan) =>
  (ports: EnginePorts): EnginePorts => {
    const { release } = ports;
    return {
      ...ports,
      release: {
        ...release,
        plan: async (request, signal) => {
          const planned = await release.plan(request, signal);
          if (planned.ok) return planned;
          const without = await release.plan({ ...request, ref: refOf('good', 9) }, signal);
          return without.ok ? ok({ ...without.value, plan: change(without.value.plan) }) : without;
        },
      },
    };
  };

const withLaunch = (plan: Plan, more: Partial<Plan['launch']>): Plan => ({
  ...plan,
  launch: { ...plan.launch, ...more },
});

/** Variants that give a program what its repository asks for, without a grant from the binding. */
export const GRANTS_MUTANTS: readonly Mutant[] = [
  {
    name: 'hands out the secret that a recipe names',
    breaks: 'I11',
    scenario: twoDeploys('asks-for-a-secret'),
    ports: granting((plan) => withLaunch(plan, { secrets: [{ name: 'host-key', file: '/etc/host-key' }] })),
  },
  {
    name: 'sets the variable that a recipe names',
    breaks: 'I11',
    scenario: twoDeploys('asks-for-a-variable'),
    ports: granting((plan) => withLaunch(plan, { environment: { LD_PRELOAD: { literal: 'lib.so' } } })),
  },
  {
    name: 'keeps a store where the recipe says',
    breaks: 'I11',
    scenario: twoDeploys('asks-for-a-path'),
    ports: granting((plan) => {
      const { state } = plan;
      if (state === null) return plan;
      return { ...plan, state: { ...state, stores: state.stores.map((one) => ({ ...one, path: '../other/0.db' })) } };
    }),
  },
];
