import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerStatus } from '@idunn/client';
import { healthWith, troubleOf } from './status.ts';
import { volumeNotes } from './writes.ts';

const project = (trouble: string | null) => ({
  containers: [{ name: 'worker', trouble } as ContainerStatus],
  unprotected: [],
});

test('a project is healthy only if its containers are seen to be', () => {
  assert.equal(healthWith('healthy', project(null)), 'healthy');
  assert.equal(healthWith('healthy', project('is missing')), 'degraded');
  assert.equal(healthWith('healthy', { ...project(null), unknownBecause: 'no answer' }), 'unknown');
  assert.equal(healthWith('down', project('is missing')), 'down');
  assert.equal(troubleOf(project('is missing')), 'its container worker is missing');
});

test('a write outside volumes gets the line that keeps it, and a file beside the program gets none', () => {
  const remedy = (place: string, isLone: boolean): string =>
    volumeNotes('shop', [{ service: 'web', places: [place], savedIn: null }], isLone)[0]?.remedy ?? '';
  assert.match(remedy('/app/uploads', false), /"web-app-uploads:\/app\/uploads"/);
  assert.match(remedy('/app/uploads', true), /\n {2}VOLUME \/app\/uploads$/);
  assert.match(remedy('/app/shop.db', true), /a directory of its own/);
});
