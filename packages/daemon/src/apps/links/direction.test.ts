import assert from 'node:assert/strict';
import { test } from 'node:test';
import { directionOf, type NetworkMember } from './direction.ts';

const app = (target: string, isExternal = false): NetworkMember => ({ target, isExternal, hasWebsite: true });
const DATABASE: NetworkMember = { target: 'db', isExternal: false, hasWebsite: false };
const NONE = { providers: [], consumers: [], undecided: [] };

test('the project that creates a network provides for one that calls it external', () => {
  assert.deepEqual(directionOf(app('shop', true), [app('proxy'), app('blog', true)]), {
    ...NONE,
    providers: ['proxy'],
  });
  assert.deepEqual(directionOf(app('proxy'), [app('shop', true)]), { ...NONE, consumers: ['shop'] });
});

test('if all create it, an app needs the project without a website, and no other app', () => {
  assert.deepEqual(directionOf(app('shop'), [DATABASE, app('blog')]), { ...NONE, providers: ['db'] });
  assert.deepEqual(directionOf(DATABASE, [app('shop')]), { ...NONE, consumers: ['shop'] });
});

test('between two of a kind, Idunn does not guess', () => {
  assert.deepEqual(directionOf(app('shop'), [app('blog')]), { ...NONE, undecided: ['blog'] });
});
