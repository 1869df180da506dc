import type { FleetStatus, MachineHistory } from '@idunn/client';
import { bytes } from '@idunn/client/words';
import { useMemo } from 'react';
import { Link, useSearchParams } from 'wouter';
import { useAnswer } from '../../api.ts';
import { useReadingTurn } from '../../asking.ts';
import { counted, Shape } from '../../components/index.ts';
import { Tabs } from '../../components/tabs.tsx';
import { ChartGrid } from '../charts/chart.tsx';
import { type Metric, percent } from '../charts/metrics.ts';
import { RangeChoice, useRange } from '../charts/range.tsx';
import { Disks } from './disks.tsx';

const isAway = ({ state }: { readonly state: string }): boolean => state === 'silent';

/** The charts and disks of one machine, with a tab for each of the others. */
export function Resources({ fleet: { machine, machines = [], region } }: { readonly fleet: FleetStatus }) {
  const [query] = useSearchParams();
  const range = useRange().name;
  const members = region?.machines.filter(({ name, wanted }) => name !== region.machine && wanted !== 'left') ?? [];
  const agents = machines.filter(({ state }) => state === 'attached' || state === 'silent');
  const others = [...members, ...agents];
  const current = others.find(({ name }) => name === query.get('machine'))?.name ?? machine;
  return (
    <>
      {others.filter(isAway).map((one) => (
        <p key={one.name} className="notice warn">
          <span>
            <strong>{one.name} does not answer.</strong>{' '}
            <a href={'wanted' in one ? '#region' : '#agents'}>See what to do</a>
          </span>
        </p>
      ))}
      {others.length > 0 && (
        <Tabs label="Machines" current={current}>
          <Link href={`/machines?range=${range}`} aria-current={current === machine && 'page'}>
            {region ? `${region.machine} (this machine)` : 'This machine'}
          </Link>
          {others.map(({ name, state }) => (
            <Link
              key={name}
              href={`/machines?machine=${name}&range=${range}`}
              aria-current={name === current && 'page'}
            >
              {name} {isAway({ state }) && <Shape health="unknown" />}
            </Link>
          ))}
        </Tabs>
      )}
      <Load machine={current} />
      <Disks key={current} machine={current} />
    </>
  );
}

function Load({ machine }: { readonly machine: string }) {
  const { name, rangeMs, stepMs } = useRange();
  const path = `/v1/machines/${machine}/usage?rangeMs=${rangeMs}&stepMs=${stepMs}`;
  const usage = useAnswer<MachineHistory>(path, useReadingTurn());
  const capacity = usage?.ok ? usage.value.capacity : null;
  const metrics = useMemo(() => metricsOf(capacity, name === 'hour'), [capacity, name]);
  return (
    <section className="stack" aria-label="Charts">
      <div className="row">
        <RangeChoice />
      </div>
      {usage?.ok && capacity === null && (
        <p className="notice warn">
          {machine} sends no readings now. If this lasts while its agent is connected, upgrade the agent.
        </p>
      )}
      <ChartGrid metrics={metrics} usage={usage} deployments={[]} />
    </section>
  );
}

/**
 * The metrics of a machine. Each step of a chart keeps its highest reading, so the last step shows current usage only
 * if steps are short. Otherwise the caption calls it a recent peak.
 */
function metricsOf(capacity: MachineHistory['capacity'], hasShortSteps: boolean): readonly Metric[] {
  const sizeOf = (top: number | null | undefined): Omit<Metric, 'title' | 'field' | 'colour'> => ({
    kind: 'size',
    format: bytes,
    ...(top
      ? { top, caption: `${hasShortSteps ? 'used' : 'recent peak,'} of ${bytes(top)}` }
      : { caption: 'last reading' }),
  });
  const caption = `of ${capacity ? counted(capacity.cores, 'core') : 'all cores'}, mean`;
  return [
    { title: 'Disk', field: 'diskBytes', colour: '#d9629e', ...sizeOf(capacity?.diskBytes) },
    { title: 'Memory', field: 'memoryBytes', colour: '#1a9fb5', ...sizeOf(capacity?.memoryBytes) },
    { title: 'CPU', field: 'cpuPercent', colour: '#9a6cf0', kind: 'level', format: percent, top: 100, caption },
  ];
}
