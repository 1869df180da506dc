import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LookAddress, WaitingStatus } from '@idunn/client';
import type { Style } from '../render/style.ts';
import { addressLines, waitingAdvice } from './render.ts';

const style = { bold: String, note: String } as unknown as Style;
const waiting = { revision: '1ac287c'.padEnd(40, '0'), stoppedBy: 'Three pages vanish.' } as WaitingStatus;

test('the finding that going live overrides stands right before the question', () => {
  const address = { url: 'http://copy.localhost/', websites: [], warnings: [] } as unknown as LookAddress;
  assert.match(addressLines(address, waiting, style).at(-1) ?? '', /^warning: .*Three pages vanish\.$/);
});

test('the advice decides only about the version that was looked at', () => {
  const advice = waitingAdvice({}, 'shop', waiting).join('\n');
  assert.match(advice, /--go-live --ref 1ac287c --deploy-anyway\n.*--discard --ref 1ac287c$/);
});
