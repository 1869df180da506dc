import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding } from '@idunn/config';
import { effectOf } from './variables.ts';

const binding = {
  target: 'shop',
  compose: { untracked: { 'app.env': { secret: 'file.app.env' } } },
} as unknown as Binding;
const survey = {
  unusedVariables: ['TYPO'],
  overriddenVariables: [
    { name: 'KEY', services: ['web'], hasEffect: false, file: 'app.env' },
    { name: 'PORT', services: ['db'], hasEffect: true },
  ],
};

test('a change has no effect only if each of its variables misses every container', () => {
  const verdicts = [['TYPO'], ['TYPO', 'KEY'], ['KEY', 'OTHER'], ['PORT']].map((names) =>
    effectOf(binding, survey, names),
  );
  assert.deepEqual(
    verdicts.map(({ noEffect }) => noEffect),
    ['unused', 'overridden', undefined, undefined],
  );
  assert.deepEqual(
    verdicts.map(({ notes }) => notes.length),
    [1, 2, 1, 1],
  );
  assert.match(verdicts[2]?.notes[0] ?? '', /idunn secret set shop file\.app\.env < app\.env$/);
});
