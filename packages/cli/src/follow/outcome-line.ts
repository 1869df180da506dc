import type { OutcomeLine } from '@idunn/client';

/** An outcome that no transaction reported, because there is nothing to measure or the CLI stopped following. */
export const unmeasured = (
  said: Pick<OutcomeLine, 'target' | 'transaction' | 'outcome' | 'refusal'>,
  nowMs: number,
): OutcomeLine => ({
  event: 'outcome',
  at: new Date(nowMs).toISOString(),
  ...said,
  incarnation: null,
  revision: null,
  durationMs: null,
  ownMs: null,
  writeGapMs: null,
  requests: null,
});
