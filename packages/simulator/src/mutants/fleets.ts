import type { EnginePorts } from '@idunn/authority';
import { GATED, type Scenario, twoDeploys } from '../scenario.ts';
import type { Mutant } from './mutant.ts';

/** Claims a state and overwrites any claim that was written in the meantime. */
const overAnyClaim = (ports: EnginePorts): EnginePorts => ({
  ...ports,
  lease: {
    ...ports.lease,
    writeClaim: async (state, claim) => {
      const there = await ports.lease.readClaim(state);
      return ports.lease.writeClaim(state, claim, there.kind === 'seen' ? there.value : null);
    },
  },
});

/** Another fleet claims the new state after our fleet reads the claim and before it writes its own. */
const met: Scenario = {
  ...twoDeploys('good', GATED),
  rival: { target: 'app', attended: false, deploys: [{ atMs: 34, behaviour: 'good' }] },
};

/** Broken variants for two fleets that share one state. */
export const FLEETS_MUTANTS: readonly Mutant[] = [
  { name: 'claims what another fleet has claimed', breaks: 'I1', scenario: met, ports: overAnyClaim },
];
