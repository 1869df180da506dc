import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TransactionView } from '@idunn/authority';
import { refusal } from '@idunn/kernel';
import { SpanStatusCode } from '@opentelemetry/api';
import { ExportResultCode } from '@opentelemetry/core';
import type { ReadableSpan } from '@opentelemetry/sdk-trace';
import { transactionView } from '../testing/fake-parts.ts';
import { createTraces } from './traces.ts';

const ID = '4f9c0a'.padEnd(32, '1');

test('a trace has the times of the record, the code of a refusal, and no free text', async () => {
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
  const spans: ReadableSpan[] = [];
  const traces = createTraces(
    {
      export: (batch, done) => (spans.push(...batch), done({ code: ExportResultCode.SUCCESS })),
      shutdown: () => Promise.resolve(),
    },
    {},
  );
  traces.record(ended);
  await traces.stop();

  const root = spans.at(-1);
  const seconds = spans.map(({ name, startTime, endTime }) => [name, startTime[0] % 60, endTime[0] % 60]);
  assert.deepEqual(seconds, [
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
