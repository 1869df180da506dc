import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Greeting } from '@idunn/machine';
import { whyTooOld } from './too-old.ts';

test('an agent that would drop a plan’s links or its image is too old for them', () => {
  const reasonFor = (...reads: string[]) =>
    whyTooOld('raven', { reads } as unknown as Greeting, ['container', 'image-source', 'links'])?.reason;
  assert.match(reasonFor('upkeep.tryDriver') ?? '', /too old for a ready-made image as the source, links/);
  assert.equal(reasonFor('upkeep.tryDriver', 'upkeep.checkMysql'), undefined);
});
