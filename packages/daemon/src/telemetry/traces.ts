import type { TransactionView } from '@idunn/authority';
import { ROOT_CONTEXT, SpanStatusCode, type Tracer, trace } from '@opentelemetry/api';
import { type ExportResult, ExportResultCode } from '@opentelemetry/core';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { resourceFromAttributes } from '@opentelemetry/resources';
import {
  BatchSpanProcessor,
  RandomIdGenerator,
  type ReadableSpan,
  type SpanExporter,
  TracerProvider,
} from '@opentelemetry/sdk-trace';

/** More spans than this are dropped while the receiver is away: about 200 deployments. */
const QUEUED_SPANS = 4_096;
const GATHER_MS = 500;
/** For one export with its retries. The daemon waits as long at its end. */
const PATIENCE_MS = 3_000;
const GOOD_OUTCOMES = ['admitted', 'restored', 'unchanged', 'done', 'cancelled'];

export interface Traces {
  record(ended: TransactionView): void;
  stop(): Promise<void>;
}

/** `told` hears of each export: why it failed, or `null`. */
export function otlpExporter(
  endpoint: string,
  token: () => Promise<string | null>,
  told: (failure: string | null) => void,
): SpanExporter {
  const url = `${endpoint.replace(/(?:\/v1\/traces)?\/*$/, '')}/v1/traces`;
  let headers = {};
  const exporter = new OTLPTraceExporter({ url, timeoutMillis: PATIENCE_MS, headers: () => Promise.resolve(headers) });
  async function send(spans: ReadableSpan[]): Promise<ExportResult> {
    const value = await token();
    headers = value === null ? {} : { authorization: `Bearer ${value}` };
    return new Promise((resolve) => exporter.export(spans, resolve));
  }
  return {
    export(spans, done) {
      const ended = (result: ExportResult): void => {
        told(result.code === ExportResultCode.SUCCESS ? null : result.error?.message || 'it did not take them');
        done(result);
      };
      send(spans).then(ended, (error: Error) => ended({ code: ExportResultCode.FAILED, error }));
    },
    shutdown: () => exporter.shutdown(),
  };
}

/** One trace for each transaction, made from its record once it has ended: it is whole also after a crash. */
export function createTraces(exporter: SpanExporter, resource: Readonly<Record<string, string>>): Traces {
  const random = new RandomIdGenerator();
  let traceId: string | undefined;
  const provider = new TracerProvider({
    resource: resourceFromAttributes(resource),
    idGenerator: {
      generateTraceId: () => traceId ?? random.generateTraceId(),
      generateSpanId: () => random.generateSpanId(),
    },
    spanProcessors: [new BatchSpanProcessor({ exporter, maxQueueSize: QUEUED_SPANS, scheduledDelayMillis: GATHER_MS })],
  });
  const tracer = provider.getTracer('idunn');
  return {
    record(ended) {
      // Whoever has the id of a transaction can find its trace.
      traceId = /[0-9a-f]{32}$/.exec(ended.id)?.[0];
      writeSpans(tracer, ended);
    },
    stop: () => provider.shutdown(),
  };
}

/** No free text goes out: a reason or a program's output may hold what the receiver should not have. */
function writeSpans(
  tracer: Tracer,
  { id, kind, target, replica, actor, phases, since, result }: TransactionView,
): void {
  if (result === null) return;
  const endMs = Date.parse(phases.at(-1)?.at ?? since) + (phases.at(-1)?.tookMs ?? 0);
  const startMs = Math.min(endMs - result.durationMs, Date.parse(phases[0]?.at ?? since));
  const { requests } = result;
  const attributes = {
    'idunn.transaction': id,
    'idunn.target': target,
    'idunn.replica': replica,
    'idunn.actor': actor,
    'idunn.outcome': result.outcome,
    'idunn.own_ms': result.ownMs,
    'idunn.write_gap_ms': result.writeGapMs ?? undefined,
    ...(requests.measured !== false && {
      'idunn.requests.held': requests.held,
      'idunn.requests.failed': requests.failed,
    }),
    'vcs.ref.head.revision': result.revision ?? undefined,
    'error.type': result.refusal?.code,
  };
  const root = tracer.startSpan(`${kind} ${target}`, { startTime: new Date(startMs), attributes }, ROOT_CONTEXT);
  if (!GOOD_OUTCOMES.includes(result.outcome)) root.setStatus({ code: SpanStatusCode.ERROR, message: result.outcome });
  for (const { phase, at, tookMs } of phases) {
    if (tookMs === null) continue;
    const span = tracer.startSpan(phase, { startTime: new Date(at) }, trace.setSpan(ROOT_CONTEXT, root));
    span.end(new Date(Date.parse(at) + tookMs));
  }
  root.end(new Date(endMs));
}
