// Holds the phrases that code reads to their record, because stored data and older versions still have them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type Code, catalogue } from '@idunn/kernel';
import { advisesBindingChange, CHECKS, isGeneralRemedy, MARKS, replayNote, SENTENCES } from '@idunn/kernel/messages';
import { readRepository } from './lib/repository.ts';

interface FrozenWording {
  readonly marks: Readonly<Record<string, string>>;
  readonly checks: Readonly<Record<string, string>>;
  readonly sentences: readonly string[];
  /** The codes whose remedy the page replaces with its own advice. */
  readonly generalRemedies: readonly Code[];
  /** The codes whose remedy gets the hint at `idunn edit`. */
  readonly bindingRemedies: readonly Code[];
}

const frozen = JSON.parse(readFileSync(new URL('frozen-wording.json', import.meta.url), 'utf8')) as FrozenWording;

test('no frozen phrase is reworded', () => {
  const sentences = Object.values(SENTENCES).flatMap((group) => Object.values(group).map(String));
  assert.deepEqual(MARKS, frozen.marks);
  assert.deepEqual(CHECKS, frozen.checks);
  assert.deepEqual(sentences, frozen.sentences);
  assert.equal(replayNote(7, 2), 'tried 7 real requests on the copy, and 2 failed');
});

test('code outside the table uses each mark', () => {
  const used = new Set(
    [...readRepository().files.values()]
      .filter(({ role, path }) => role === 'product' && !path.endsWith('/released-wording.ts'))
      .flatMap(({ code }) => code.match(/\bMARKS\.\w+/g) ?? []),
  );
  const unused = Object.keys(MARKS).filter((name) => !used.has(`MARKS.${name}`));
  assert.deepEqual(unused, []);
});

test('a reworded remedy keeps the page’s advice', () => {
  for (const code of frozen.generalRemedies) assert.ok(isGeneralRemedy(catalogue[code].remedy), code);
});

test('a reworded remedy neither gains nor loses the hint at idunn edit', () => {
  const codes = Object.entries(catalogue).flatMap(([code, { remedy }]) => (advisesBindingChange(remedy) ? code : []));
  assert.deepEqual(codes.toSorted(), frozen.bindingRemedies);
});
