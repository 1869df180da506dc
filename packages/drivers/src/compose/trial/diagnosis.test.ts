import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import type { ProjectContainer } from '../run/engine-api.ts';
import { suspectsOf } from './diagnosis.ts';

const model = { services: { web: { depends_on: { db: { condition: 'service_started' } } }, db: {}, cron: {} } };

function causes(
  reason: string,
  exitCodes: Record<string, number | null>,
  changed: string[],
  lateMs?: number,
): string[] {
  const all = Object.entries(exitCodes).map(
    ([service, code]) => ({ service, isRunning: code === null, exitCode: code ?? 0 }) as ProjectContainer,
  );
  const why = refusal('compose-container-failed', reason, {
    detail: { service: 'web', exitCode: exitCodes['web'] ?? null },
  });
  const start = { refusal: why, changed, website: 'web', lateMs: lateMs ?? null };
  return suspectsOf(model, all, start).map(({ kind, because }) => `${kind}: ${because}`);
}

const EXITED = 'The container web exited with code 1. Its last lines:\nrefused.';

test('a container that the failed one needs, or that changed, is blamed before it', () => {
  const [web, db, cron] = ['web exited with code 1', 'db exited with code 2', 'cron exited with code 3'].map(
    (text) => `ended: ${text}`,
  );
  assert.deepEqual(causes(EXITED, { cron: 3, web: 1, db: 2 }, ['web']), [db, web, cron]);
  assert.deepEqual(causes(EXITED, { web: 1, db: null, cron: 3 }, ['cron']), [cron, web]);
});

test('a container that still runs is only late', () => {
  const reason = 'The time is up, and the container web does not answer yet.';
  assert.deepEqual(causes(reason, { web: null, cron: 0 }, [], 60_000), ['late: after 60 s, web does not answer yet']);
});
