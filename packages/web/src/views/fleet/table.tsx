import type { TargetStatus } from '@idunn/client';
import { useVirtualizer } from '@tanstack/react-virtual';
import { memo, type ReactNode, useDeferredValue, useRef } from 'react';
import { Link } from 'wouter';
import { Address } from '../../components/address.tsx';
import { Ago, counted, Digest, ServiceHealth } from '../../components/index.ts';
import { trafficText } from './cells.ts';
import { useEndKey } from './end-key.ts';
import { notesOf } from './notes.tsx';
import { type Ahead, OBSERVER } from './order.ts';
import { useTraffic } from './traffic.ts';

const ROW_PX = 48;
const ABOVE_PX = 180;
const COLUMNS = {
  Service: undefined,
  Health: undefined,
  URL: undefined,
  Commit: undefined,
  Changed: 'The last deployment or change of settings',
  Requests: 'Counted on this machine, since its router started',
};

/** Renders only the visible rows, and renders a row again only when its service changes. */
export function ServiceTable({ targets, ahead }: { readonly targets: readonly TargetStatus[]; readonly ahead: Ahead }) {
  const scroller = useRef<HTMLElement>(null);
  const list = useVirtualizer({
    count: targets.length,
    getScrollElement: () => scroller.current,
    getItemKey: (index) => targets[index]?.target ?? index,
    estimateSize: () => ROW_PX,
    overscan: 4,
    // Asking a new row for its height would lay the page out inside React's commit. ResizeObserver reports it before
    // paint.
    measureElement: (row, entry, { measurementsCache }) =>
      Math.round(
        entry?.borderBoxSize[0]?.blockSize ?? measurementsCache[Number(row.getAttribute('data-index'))]?.size ?? ROW_PX,
      ),
    initialRect: { width: innerWidth, height: innerHeight - ABOVE_PX },
    useFlushSync: false,
  });
  // The first layout of a view loads its fonts and styles. With the rows in it, that is too much for one task.
  const items = useDeferredValue(true, false) ? list.getVirtualItems() : [];
  const samples = useTraffic();
  const endKey = useEndKey(list);
  return (
    <section
      ref={scroller}
      className="services"
      aria-label={`${counted(targets.length, 'service')}, trouble first`}
      tabIndex={0}
      {...endKey}
    >
      <table>
        <thead>
          <tr>
            {Object.entries(COLUMNS).map(([name, meaning]) => (
              <th key={name} scope="col" title={meaning}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <Gap px={items[0]?.start ?? 0} />
        {items.map(({ key, index }) => (
          <tbody key={key} ref={list.measureElement} data-index={index} data-service={key}>
            {targets[index] && (
              <Rows
                target={targets[index]}
                first={ahead.get(targets[index].target)?.join(', ')}
                traffic={trafficText(samples, targets[index].target)}
              />
            )}
          </tbody>
        ))}
        <Gap px={list.getTotalSize() - (items.at(-1)?.end ?? 0)} />
      </table>
    </section>
  );
}

const Gap = ({ px }: { readonly px: number }) => px > 0 && <tbody aria-hidden="true" style={{ height: px }} />;

const Rows = memo(function Rows(props: {
  readonly target: TargetStatus;
  readonly first: string | undefined;
  readonly traffic: string | undefined;
}) {
  const { target, machine, url, commitSubject, admitted, static: site, down } = props.target;
  const notes = notesOf(props.target, props.first);
  const commit = admitted?.revision ?? site?.revision ?? down?.revision;
  const since = admitted?.admittedAt ?? site?.flippedAt;
  return (
    <>
      <tr>
        <th scope="rowgroup">
          <Link href={`/services/${target}`}>{target}</Link>{' '}
          {target === OBSERVER && <span className="tag">part of Idunn</span>}
          {props.target.partOf && <span className="tag">part of {props.target.partOf}</span>}
          {machine && <span className="tag">on {machine.name}</span>}
        </th>
        <td>
          <ServiceHealth status={props.target} />
        </td>
        <Cell label="URL">{url && <Address status={props.target} />}</Cell>
        <Cell label="Commit">
          {commit && (
            <span title={commitSubject}>
              <Digest value={commit} /> {commitSubject}
            </span>
          )}
        </Cell>
        <Cell label="Changed">{since && <Ago at={since} />}</Cell>
        <Cell label="Requests">{props.traffic}</Cell>
      </tr>
      {notes.length > 0 && (
        <tr className="further">
          <td colSpan={Object.keys(COLUMNS).length} className="remarks">
            {notes}
          </td>
        </tr>
      )}
    </>
  );
});

/** A narrow screen hides a cell that has no label. */
const Cell = ({ label, children }: { readonly label: keyof typeof COLUMNS; readonly children: ReactNode }) =>
  children ? <td data-label={label}>{children}</td> : <td className="muted">–</td>;
