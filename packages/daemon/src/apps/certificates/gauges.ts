import { Gauge, type Registry } from 'prom-client';
import type { CertificateParts } from './wiring.ts';

/** Returns the function that refreshes the gauges before each scrape. */
export function certificateGauges(registry: Registry, parts: Pick<CertificateParts, 'list'>): () => Promise<void> {
  const gaugeOf = (name: string, help: string) =>
    new Gauge({ name, help, labelNames: ['name'], registers: [registry] });
  const failures = gaugeOf('idunn_certificate_order_failures', 'ACME orders of a name that failed in a row.');
  const next = gaugeOf(
    'idunn_certificate_next_order_seconds',
    'When it is ordered next, in seconds of the Unix epoch.',
  );
  return async () => {
    const listed = await parts.list(undefined).catch(() => null);
    failures.reset();
    next.reset();
    for (const { name, nextOrderAt, ...one } of listed?.certificates ?? []) {
      failures.set({ name }, one.failures);
      if (nextOrderAt !== null) next.set({ name }, Date.parse(nextOrderAt) / 1_000);
    }
  };
}
