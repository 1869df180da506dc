import type { BindingDocument } from '../binding/parse.ts';
import type { PhaseDeadlines } from '../model/plan.ts';
import type { SourceFacts } from '../model/source-facts.ts';
import { IMAGE_FACTS } from '../names/origin.ts';

/** The deadlines of the phases. A ready-made image's start period adds to the default time to become healthy. */
export function compileDeadlines({ binding, document }: BindingDocument, { files }: SourceFacts): PhaseDeadlines {
  const { deadlines } = binding;
  const { startPeriodMs = 0 } = JSON.parse(files?.[IMAGE_FACTS] ?? '{}') as { startPeriodMs?: number };
  const withStartPeriod = (key: 'warming_ms' | 'ready_ms'): number =>
    deadlines[key] + (Object.hasOwn(document.value['deadlines'] ?? {}, key) ? 0 : startPeriodMs);
  return {
    materializeMs: deadlines.materialize_ms,
    sealMs: deadlines.seal_ms,
    startMs: deadlines.start_ms,
    warmingMs: withStartPeriod('warming_ms'),
    handoverMs: deadlines.handover_ms,
    relinquishMs: deadlines.relinquish_ms,
    readyMs: withStartPeriod('ready_ms'),
    routeMs: deadlines.route_ms,
    stopMs: deadlines.stop_ms,
  };
}
