import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProjectStep } from '@idunn/release';
import { imageSource } from './source.ts';

function sourceFor(policy: string, pins: object, served: object = {}): string {
  const step = { launch: { manager: { driver: 'compose', ...pins } }, served: { pinnedTags: [], ...served } };
  const live = { name: 'wiki', pulledAs: 'wiki@live' };
  const source = imageSource(step as unknown as ProjectStep, { name: 'wiki', policy }, live);
  return `${source.name} ${source.policy}`;
}

test('a pin counts against pull_policy: always only under its own commit', () => {
  const pinnedImages = { wiki: 'wiki@pinned' };
  assert.equal(sourceFor('always', { pinnedImages, freshPins: ['wiki'] }), 'wiki@pinned missing');
  assert.equal(sourceFor('always', { pinnedImages }), 'wiki always');
});

test('a tag that has lost its pin is never taken from the engine', () => {
  assert.equal(sourceFor('missing', {}, { pinnedTags: ['wiki'] }), 'wiki always');
});

test('new settings keep the live image, unless its policy asks for a pull', () => {
  assert.equal(sourceFor('missing', {}, { isSameCode: true }), 'wiki@live missing');
  assert.equal(sourceFor('daily', {}, { isSameCode: true }), 'wiki daily');
  assert.equal(sourceFor('missing', {}, { isSameCode: false }), 'wiki missing');
});
