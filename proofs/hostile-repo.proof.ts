import { judgeCases } from './lib/hostile/case.ts';
import { sandboxCases } from './lib/hostile/sandbox-cases.ts';
import { sealCases } from './lib/hostile/seal-cases.ts';
import { sourceCases } from './lib/hostile/source-cases.ts';
import { Yard } from './lib/hostile/yard.ts';
import type { Proof } from './lib/proof.ts';

/** Fewer cases than this show too little. */
const LEAST_CASES = 50;

export const proof: Proof = {
  name: 'hostile-repo',
  promise: 'Nothing in a repository, and no step of it, gets past what was admitted; each attempt works unprotected.',
  async run({ note }) {
    const yard = await Yard.open();
    const seals = await sealCases();
    try {
      return await judgeCases([...sourceCases(), ...sandboxCases(yard), ...seals.cases], LEAST_CASES, note);
    } finally {
      await yard.close();
      await seals.close();
    }
  },
};
