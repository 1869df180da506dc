// The simulated contract checker. `world/contracts.ts` defines the contracts that it compares.
import { ok } from '@idunn/kernel';
import type { ContractPort, ContractVerdict } from '@idunn/release';
import { keeps } from '../world/contracts.ts';
import type { EngineInstance } from './engine-instance.ts';

const CHECK_MS = 30;

export const fakeContracts = (instance: EngineInstance): ContractPort => ({
  async check({ old, next }) {
    await instance.wait(CHECK_MS);
    const isKept = keeps(old.path, next.path);
    const verdict = `${old.path}${next.path}`.includes('?') ? 'unknown' : isKept ? 'compatible' : 'breaking';
    return instance.effect('check-contract', () =>
      ok<ContractVerdict>({ verdict, because: 'it fell', words: [verdict] }),
    );
  },
});
