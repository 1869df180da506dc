import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TransactionView } from '@idunn/authority';
import { refusal } from '@idunn/kernel';
import { SpanStatusCode } from '@opentelemetry/api';
import { ExportResultCode } from '@opentelemetry/core';
import type { ReadableSpan } from '@opentelemetry/sdk-trace';
import { transactionView } from '../../testing/fake-deps.ts';
import { createTraces } from './traces.ts';

const ID = '4f9c0a'.padEnd(32, '1');

const ended: TransactionView = {
  ...transactionView,
  id: `tx-${ID}`,
  reason: 'hunter2',
  phases: [
    { phase: 'planned', at: '2026-01-01T00:00:02.000Z', tookMs: 1_000, note: 'hunter2' },
    { phase: 'sealed', at: '2026-01-01T00:00:03.000Z', tookMs: 4_000, note: null },
    { phase: 'complete', at: '2026-01-01T00:00:07.000Z', tookMs: null, note: null },
  ],
  result: {
    outcome: 'aborted',
    incarnation: null,
    revision: null,
    durationMs: 6_000,
    ownMs: 10,
    writeGapMs: null,
    requests: { held: 0, failed: 0, longestHoldMs: 0, measured: false },
    refusal: refusal('target-unknown', 'hunter2'),
  },
};

const AT = '2026-01-01T00:00:07.000Z';

async function spansOf(...views: TransactionView[]): Promise<ReadableSpan[]> {
  const spans: ReadableSpan[] = [];
  const traces = createTraces(
    {
      export: (batch, done) => (spans.push(...batch), done({ code: ExportResultCode.SUCCESS })),
      shutdown: () => Promise.resolve(),
    },
    {},
  );
  for (const view of views) traces.record(view, AT);
  await traces.stop();
  return spans;
}

const secondsOf = (spans: readonly ReadableSpan[]) =>
  spans.map(({ name, startTime, endTime }) => [name, startTime[0] % 60, endTime[0] % 60]);

test('a trace has the times of the record, the code of a refusal, and no free text', async () => {
  const spans = await spansOf(ended);
  const root = spans.at(-1);
  assert.deepEqual(secondsOf(spans), [
    ['planned', 2, 3],
    ['sealed', 3, 7],
    ['deploy ghostlight', 1, 7],
  ]);
  assert.deepEqual(new Set(spans.map((span) => span.spanContext().traceId)), new Set([ID]));
  assert.equal(spans[0]?.parentSpanContext?.spanId, root?.spanContext().spanId);
  assert.deepEqual([root?.status.code, root?.attributes['error.type']], [SpanStatusCode.ERROR, 'target-unknown']);
  assert.ok(!('idunn.requests.failed' in (root?.attributes ?? {})), 'what nobody counted is not 0');
  assert.doesNotMatch(JSON.stringify(spans.map(({ attributes, status }) => [attributes, status])), /hunter2/);
});

test('the phase in which a command ends lasts until the outcome', async () => {
  const phases = [{ phase: 'stopping', at: '2026-01-01T00:00:02.000Z', tookMs: null, note: null }] as const;
  assert.deepEqual(secondsOf(await spansOf({ ...ended, kind: 'down', phases })), [
    ['stopping', 2, 7],
    ['down ghostlight', 1, 7],
  ]);
});

test('a replica’s transaction is a child in the trace of its command', async () => {
  const plain = { ...ended, phases: [] };
  const [replica, command] = await spansOf({ ...plain, id: `tx-${ID}-r2`, replica: 2 }, plain);
  assert.equal(replica?.spanContext().traceId, ID);
  assert.equal(replica.parentSpanContext?.spanId, command?.spanContext().spanId);
  assert.notEqual(replica.spanContext().spanId, command?.spanContext().spanId);
});
