import type { EngineEvent } from '@idunn/authority';
import { Counter, Histogram, type Registry } from 'prom-client';

const BUCKET_SECONDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300];
/** The outcomes that an alert looks for. */
const BAD_OUTCOMES = ['aborted', 'rolled-back', 'operator-required'];

export interface TransactionMetrics {
  hear(event: EngineEvent): void;
  readonly noteRefusal: (code: string) => void;
  /** Starts the counters of these targets at 0: Prometheus sees no increase in the first sample of a series. */
  know(targets: readonly string[]): void;
}

export function transactionMetrics(registry: Registry): TransactionMetrics {
  const registers = [registry];
  const counter = (name: string, help: string, ...labelNames: string[]) =>
    new Counter({ name, help, labelNames, registers });
  const histogram = (name: string, help: string, ...labelNames: string[]) =>
    new Histogram({ name, help, labelNames, buckets: BUCKET_SECONDS, registers });

  const ended = counter('idunn_transactions_total', 'Transactions that ended, by outcome.', 'target', 'outcome');
  const restarts = counter(
    'idunn_restarts_total',
    'Times that Idunn brought a target back, as after a crash or a restore.',
    'target',
  );
  const refusals = counter('idunn_refusals_total', 'Refused requests and transactions.', 'code', 'by');
  const heldRequests = counter('idunn_requests_held_total', 'Requests held through a switch.', 'target');
  const failedRequests = counter('idunn_requests_failed_total', 'Requests that failed through a switch.', 'target');
  const duration = histogram('idunn_transaction_seconds', 'From intake to outcome.', 'outcome');
  const phases = histogram('idunn_phase_seconds', 'How long a phase of a transaction took.', 'phase');
  const ownDuration = histogram(
    'idunn_transaction_own_seconds',
    'The share of a transaction that is neither the steps nor the start of the program.',
  );
  const writeGap = histogram(
    'idunn_write_gap_seconds',
    'Last write accepted from the incumbent to first from the candidate.',
  );

  return {
    hear(event) {
      if (event.event === 'phase' && event.tookMs !== null)
        phases.observe({ phase: event.phase }, event.tookMs / 1_000);
      if (event.event !== 'outcome') return;
      const { target, outcome } = event;
      ended.inc({ target, outcome });
      if (outcome === 'restored') restarts.inc({ target });
      if (event.refusal !== null) refusals.inc({ code: event.refusal.code, by: 'transaction' });
      duration.observe({ outcome }, event.durationMs / 1_000);
      ownDuration.observe(event.ownMs / 1_000);
      // A gap longer than the deployment only means that the service was idle.
      if (event.writeGapMs !== null && event.writeGapMs <= event.durationMs) writeGap.observe(event.writeGapMs / 1_000);
      if (event.requests.measured === false) return;
      heldRequests.inc({ target }, event.requests.held);
      failedRequests.inc({ target }, event.requests.failed);
    },
    noteRefusal: (code) => refusals.inc({ code, by: 'api' }),
    know(targets) {
      for (const target of targets) {
        restarts.inc({ target }, 0);
        for (const outcome of BAD_OUTCOMES) ended.inc({ target, outcome }, 0);
      }
    },
  };
}
