import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sinkOf } from '../edge/environment.ts';
import { stage } from '../testing/stage.ts';
import { reporterFor } from './reporter.ts';

test('progress is cut to the width of the terminal, and stays whole on one that reports no columns', async (t) => {
  const { environment } = await stage(t, {});
  const drawnIn = (columns: number): string => {
    const written: unknown[] = [];
    const out = sinkOf({ isTTY: true, columns, write: (text: unknown) => written.push(text) > 0 });
    const reporter = reporterFor('live', environment([], { out }), 'shop', 'tx-1');
    const where = { at: '2026-11-30T00:00:00.000Z', target: 'shop', transaction: 'tx-1' };
    reporter.told({ kind: 'event', event: { ...where, event: 'progress', step: 'install', text: 'added 9 packages' } });
    reporter.end();
    return written.join('');
  };
  assert.match(drawnIn(21), /install: added…/);
  assert.match(drawnIn(0), /install: added 9 packages/);
});
