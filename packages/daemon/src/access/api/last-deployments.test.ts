import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimelineEntry } from '@idunn/client/timeline';
import { lastDeploymentIn } from './last-deployments.ts';

const entry = (operation: string, tone: TimelineEntry['tone'], isOfSettings = false): TimelineEntry =>
  ({ operation, tone, isOfSettings }) as TimelineEntry;

test('no restart, cancellation or change of settings hides a failed deployment', () => {
  const [failed, failedSettings] = [entry('up', 'bad'), entry('up', 'bad', true)];
  const later = [entry('restart', 'good'), entry('up', 'plain'), entry('up', 'good', true), failedSettings];
  assert.equal(lastDeploymentIn([...later, failed, entry('up', 'good')]), failed);
  assert.equal(lastDeploymentIn([failedSettings, entry('up', 'good')]), failedSettings);
  assert.equal(lastDeploymentIn([entry('rollback', 'good'), failed])?.operation, 'rollback');
});

test('a failed change of settings is over once the live version is asked for again', () => {
  const live = entry('up', 'good');
  assert.equal(lastDeploymentIn([entry('up', 'plain'), entry('up', 'bad', true), live]), live);
});
