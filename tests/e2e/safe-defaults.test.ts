// A sample of the proof `safe-defaults`, for every run of CI.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runLives } from '../../proofs/lib/safe-defaults/run.ts';
import { enterComposeHost } from './lib/compose-host.ts';

const skip = await enterComposeHost();
const SEEDS = [2, 4, 7];

test('generated projects lose and expose nothing that plain Compose would not', { skip }, async () => {
  const trials = await Array.fromAsync(runLives(SEEDS));
  const reports = trials.filter(({ findings }) => findings.length > 0).map((trial) => trial.report());
  assert.ok(reports.length === 0, reports.join('\n\n'));
});
