import type { Usage } from '@idunn/client';
import { useMemo } from 'react';
import { useAnswer } from '../../api.ts';
import { useReadingTurn } from '../../asking.ts';
import { now } from '../../clock.ts';
import type { TabProps } from '../service/bits.tsx';
import { useDeployments } from '../timeline/deployments.ts';
import { ChartGrid } from './chart.tsx';
import { METRICS, SERVER_METRICS, WEBSITE_METRICS } from './metrics.ts';
import { RangeChoice, useRange } from './range.tsx';
import { useWebsite, WebsiteChoice } from './website-choice.tsx';

export function Charts({ status: { target, server, project }, version }: TabProps) {
  const { rangeMs, stepMs } = useRange();
  const turn = useReadingTurn();
  const website = useWebsite();
  const only = website === null ? '' : `&website=${encodeURIComponent(website)}`;
  const usage = useAnswer<Usage>(`/v1/targets/${target}/usage?rangeMs=${rangeMs}&stepMs=${stepMs}${only}`, turn);
  const serviceMetrics = server ? SERVER_METRICS : METRICS;
  const sinceMs = useMemo(() => now() - rangeMs, [rangeMs]);
  const deployments = useDeployments(target, sinceMs, version);
  return (
    <section className="stack" aria-label="Charts">
      <div className="row spread">
        <div className="row">
          <RangeChoice />
          <WebsiteChoice websites={project?.websites ?? []} />
        </div>
        <small className="muted legend">deployment</small>
      </div>
      <ChartGrid
        metrics={website === null ? serviceMetrics : WEBSITE_METRICS}
        usage={usage}
        deployments={deployments}
      />
    </section>
  );
}
