import type { Usage } from '@idunn/client';
import { useMemo } from 'react';
import { useAnswer } from '../../api.ts';
import { useReadingTurn } from '../../asking.ts';
import { now } from '../../clock.ts';
import type { TabProps } from '../service/bits.tsx';
import { useDeployments } from '../timeline/deployments.ts';
import { ChartGrid } from './chart.tsx';
import { METRICS, SERVER_METRICS } from './metrics.ts';
import { RangeChoice, useRange } from './range.tsx';

export function Charts({ status: { target, server }, version }: TabProps) {
  const { rangeMs, stepMs } = useRange();
  const turn = useReadingTurn();
  const usage = useAnswer<Usage>(`/v1/targets/${target}/usage?rangeMs=${rangeMs}&stepMs=${stepMs}`, turn);
  const sinceMs = useMemo(() => now() - rangeMs, [rangeMs]);
  const deployments = useDeployments(target, sinceMs, version);
  return (
    <section className="stack" aria-label="Charts">
      <div className="row spread">
        <RangeChoice />
        <small className="muted legend">deployment</small>
      </div>
      <ChartGrid metrics={server ? SERVER_METRICS : METRICS} usage={usage} deployments={deployments} />
    </section>
  );
}
