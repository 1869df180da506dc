import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProjectStep } from '@idunn/release';
import { imageSource } from './source.ts';

const LIVE_ID = `sha256:${'a'.repeat(64)}` as const;

function sourceFor(policy: string, pins: object, served: object = {}, pulledAs: string | null = 'wiki@live'): string {
  const step = { launch: { manager: { driver: 'compose', ...pins } }, served: { pinnedTags: [], ...served } };
  const live = { id: LIVE_ID, name: 'wiki', pulledAs } as const;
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

test('new settings keep a live image that no registry has, although its tag may name a failed build', () => {
  assert.equal(sourceFor('missing', {}, { isSameCode: true }, null), `${LIVE_ID} missing`);
  assert.equal(sourceFor('never', {}, { isSameCode: true }, null), `${LIVE_ID} never`);
  assert.equal(sourceFor('never', {}, { isSameCode: false }, null), 'wiki never');
});

test('a pinned id takes the tag, or keeps the live image, but never chooses another one', () => {
  const other = { pinnedImages: { wiki: `sha256:${'b'.repeat(64)}` } };
  assert.equal(sourceFor('missing', other, { isSameCode: true }), 'wiki missing');
  assert.equal(sourceFor('missing', { pinnedImages: { wiki: LIVE_ID } }), `${LIVE_ID} missing`);
});
