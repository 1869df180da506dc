import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MUTANTS } from './all.ts';
import { runMutant } from './run-mutant.ts';

for (const mutant of MUTANTS) {
  test(`${mutant.breaks}: a variant that ${mutant.name} is caught by that checker, whole decisions pass`, async () => {
    const result = await runMutant(mutant);
    assert.ok(!result.survived, JSON.stringify(result));
  });
}

test('there are at least 32 mutants, each with a name of its own, and at least one for each invariant', () => {
  assert.ok(MUTANTS.length >= 32, `${MUTANTS.length}`);
  assert.equal(new Set(MUTANTS.map(({ name }) => name)).size, MUTANTS.length);
  const invariants = Object.entries({ I: 14, P: 6 }).flatMap(([letter, length]) =>
    Array.from({ length }, (_, index) => `${letter}${index + 1}`),
  );
  const bare = invariants.filter((invariant) => !MUTANTS.some(({ breaks }) => breaks === invariant));
  assert.deepEqual(bare, []);
});
