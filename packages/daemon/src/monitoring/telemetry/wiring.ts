import { once } from 'node:events';
import type { EngineApi } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import { ownInstallation } from '@idunn/kernel/helper';
import type { DaemonContext } from '../../core/context.ts';
import { readToken } from '../notify/secret-file.ts';
import { metricsServer } from './listener.ts';
import { type MetricSources, type Metrics, metricsOf } from './metrics.ts';
import type { Traces } from './traces.ts';

export interface Telemetry extends Metrics {
  /** Starts metrics and traces. A failure stops no deployment: the log and `idunn doctor` report it. */
  start(): Promise<void>;
  stop(): Promise<void>;
  doctor(): DoctorCheck[];
}

const REMEDIES = {
  'metrics listener': 'Free the address or change telemetry.metrics_listen in fleet.toml, and restart the daemon.',
  traces:
    'Check the receiver, and telemetry.otlp_endpoint in fleet.toml. It must speak OTLP over HTTP, usually on port 4318.',
};

/** Sets up metrics and traces from the `[telemetry]` that fleet.toml had at the daemon's start. */
export function wireTelemetry(
  { fleet, machine, log }: DaemonContext,
  sources: MetricSources & { readonly engine: Pick<EngineApi, 'transaction'> },
): Telemetry {
  const { metrics_listen: listen, otlp_endpoint: endpoint, otlp_token_file } = fleet.last.fleet.telemetry ?? {};
  const metrics = metricsOf(sources, () => machine.clock.wallMs());
  const server = listen === undefined ? null : metricsServer(metrics.text);
  const checks = new Map<string, DoctorCheck>();

  function recordCheck(check: keyof typeof REMEDIES, failure: string | null, successDetail: string): void {
    const remedy = failure === null ? null : REMEDIES[check];
    if (failure !== null && checks.get(check)?.detail !== failure) log.warn({ part: check, remedy }, failure);
    checks.set(check, { check, verdict: failure === null ? 'good' : 'bad', detail: failure ?? successDetail, remedy });
  }

  async function token(): Promise<string | null> {
    const read = otlp_token_file === undefined ? null : await readToken(otlp_token_file, machine.user.uid);
    if (read?.ok === false) throw new Error(read.refusal.reason);
    return read?.value ?? null;
  }

  async function openTraces(to: string): Promise<Traces> {
    checks.set('traces', { check: 'traces', verdict: 'note', detail: `none was sent to ${to} yet`, remedy: null });
    const { createTraces, otlpExporter } = await import('./traces.ts');
    const onResult = (failure: string | null): void =>
      recordCheck('traces', failure && `the last traces did not reach ${to}: ${failure}`, `${to} took the last traces`);
    return createTraces(otlpExporter(to, token, onResult), {
      'service.name': 'idunn',
      'service.version': ownInstallation().version,
      'idunn.fleet': fleet.last.fleet.id,
      'idunn.machine': machine.name,
    });
  }
  const traces = endpoint === undefined ? null : openTraces(endpoint);

  async function trace(transaction: string, at: string): Promise<void> {
    const ended = await sources.engine.transaction(transaction);
    if (ended !== null) (await traces)?.record(ended, at);
  }

  return {
    ...metrics,
    hear(event) {
      metrics.hear(event);
      if (traces === null || event.event !== 'outcome') return;
      trace(event.transaction, event.at).catch((err: unknown) => log.warn({ err }, 'a transaction was not traced'));
    },
    async start() {
      if (server === null || listen === undefined) return;
      server.on('error', ({ message }) => recordCheck('metrics listener', message, ''));
      await once(server.listen(listen), 'listening').then(
        () => recordCheck('metrics listener', null, `listens on ${listen.host}, port ${listen.port}`),
        () => undefined,
      );
    },
    async stop() {
      server?.close().closeAllConnections();
      // A failure of the last export is in the log already.
      await (await traces)?.stop().catch(() => undefined);
    },
    doctor: () => [...checks.values()],
  };
}
