import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnyPlan, PinnedTool } from '@idunn/config';
import { withTools } from './grants.ts';

test('JAVA_HOME is where conda-forge puts that version', () => {
  const plan = { runners: { build: { kind: 'host-native', environment: {} } } } as unknown as AnyPlan;
  const homeOf = (version: string) => {
    const tool = { name: 'java', asked: version, version, directory: '/java' } as PinnedTool;
    return withTools(plan, [tool], false).runners['build']?.environment['JAVA_HOME'];
  };
  assert.deepEqual(['8.0.472', '21.0.9'].map(homeOf), ['/java', '/java/lib/jvm']);
});
