import type { TransactionView } from '@idunn/authority';
import { type Context, ROOT_CONTEXT, SpanStatusCode, TraceFlags, type Tracer, trace } from '@opentelemetry/api';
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

/** More spans than this are dropped while the receiver is unreachable: about 200 deployments. */
const QUEUED_SPANS = 4_096;
const GATHER_MS = 500;
/** The timeout for one export with its retries, and for the last export at shutdown. */
const PATIENCE_MS = 3_000;
const GOOD_OUTCOMES = ['admitted', 'restored', 'unchanged', 'done', 'cancelled'];
/** The phases that come after the outcome. */
const AFTERWARDS = ['draining', 'complete'];

export interface Traces {
  /** Records the trace of an ended transaction. `at` is the time of its outcome. */
  record(ended: TransactionView, at: string): void;
  stop(): Promise<void>;
}

/** `onResult` hears of each export: why it failed, or `null`. */
export function otlpExporter(
  endpoint: string,
  token: () => Promise<string | null>,
  onResult: (failure: string | null) => void,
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
        onResult(result.code === ExportResultCode.SUCCESS ? null : result.error?.message || 'it did not take them');
        done(result);
      };
      send(spans).then(ended, (error: Error) => ended({ code: ExportResultCode.FAILED, error }));
    },
    shutdown: () => exporter.shutdown(),
  };
}

/** Builds each transaction's trace from its final record, so that the trace is complete even after a crash. */
export function createTraces(exporter: SpanExporter, resource: Readonly<Record<string, string>>): Traces {
  const random = new RandomIdGenerator();
  let traceId: string | undefined;
  const rootIds: string[] = [];
  const provider = new TracerProvider({
    resource: resourceFromAttributes(resource),
    idGenerator: {
      generateTraceId: () => traceId ?? random.generateTraceId(),
      generateSpanId: () => rootIds.pop() ?? random.generateSpanId(),
    },
    spanProcessors: [new BatchSpanProcessor({ exporter, maxQueueSize: QUEUED_SPANS, scheduledDelayMillis: GATHER_MS })],
  });
  const tracer = provider.getTracer('idunn');
  return {
    record(ended, at) {
      if (ended.result === null) return;
      // Derive the trace id from the transaction id, so that an operator can find it. A replica's id ends in -rN.
      const [, digits = random.generateTraceId(), ofReplica] = /([0-9a-f]{32})(-r\d+)?$/.exec(ended.id) ?? [];
      const command = { traceId: (traceId = digits), spanId: digits.slice(16), traceFlags: TraceFlags.SAMPLED };
      if (ofReplica === undefined) rootIds.push(command.spanId);
      const parent = ofReplica === undefined ? ROOT_CONTEXT : trace.setSpanContext(ROOT_CONTEXT, command);
      writeSpans(tracer, parent, ended, Date.parse(at));
    },
    stop: () => provider.shutdown(),
  };
}

/** Exports no free text, because a reason or a program's output may be confidential. */
function writeSpans(
  tracer: Tracer,
  parent: Context,
  { id, kind, target, replica, actor, phases, result }: TransactionView,
  outcomeMs: number,
): void {
  if (result === null) return;
  const steps = phases
    .filter(({ phase, tookMs }) => tookMs !== null || !AFTERWARDS.includes(phase))
    .map(({ phase, at, tookMs }) => {
      const fromMs = Date.parse(at);
      return { phase, fromMs, toMs: tookMs === null ? outcomeMs : fromMs + tookMs };
    });
  const startMs = Math.min(outcomeMs - result.durationMs, steps[0]?.fromMs ?? outcomeMs);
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
  const root = tracer.startSpan(`${kind} ${target}`, { startTime: new Date(startMs), attributes }, parent);
  if (!GOOD_OUTCOMES.includes(result.outcome)) root.setStatus({ code: SpanStatusCode.ERROR, message: result.outcome });
  for (const { phase, fromMs, toMs } of steps) {
    tracer.startSpan(phase, { startTime: new Date(fromMs) }, trace.setSpan(ROOT_CONTEXT, root)).end(new Date(toMs));
  }
  root.end(new Date(Math.max(outcomeMs, steps.at(-1)?.toMs ?? 0)));
}
