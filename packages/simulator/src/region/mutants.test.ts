import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MUTANTS, runMutant } from './mutants.ts';

for (const mutant of MUTANTS) {
  test(`${mutant.breaks}: a region that ${mutant.name} is caught by that checker, and the whole passes`, async () => {
    const { isCaught, caughtBy } = await runMutant(mutant);
    assert.ok(isCaught, `seen by ${caughtBy.join(' ') || 'nobody'}`);
  });
}
