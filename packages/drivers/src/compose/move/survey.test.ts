import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchOf } from './survey.ts';

const match = (old: string, next: string) =>
  matchOf({ names: ['q4w8'], services: old.split(' ') }, { names: ['shop'], services: next.split(' ') });

test('a project of another name matches only if the two have most services in common', () => {
  assert.equal(match('web web db', 'web db'), 'services');
  assert.equal(match('web db adminer', 'web db'), 'services');
  assert.equal(match('web db', 'web'), null);
  assert.equal(match('web db', 'web db worker'), null);
});
