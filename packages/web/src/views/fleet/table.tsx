import type { IncarnationStatus, TargetStatus } from '@idunn/client';
import { isOutOfSight } from '@idunn/client/words';
import { useVirtualizer } from '@tanstack/react-virtual';
import { memo, useDeferredValue, useRef } from 'react';
import { Link } from 'wouter';
import { Ago, Digest, Health } from '../../parts/index.ts';
import { useEndKey } from './end-key.ts';
import { notesOf } from './notes.tsx';
import { type Ahead, OBSERVER } from './order.ts';

const ROW_PX = 37;
const ABOVE_PX = 180;
const COLUMNS = {
  Service: undefined,
  Health: undefined,
  Expected: 'What Idunn means to run',
  Present: 'What the program reports, or its probe reads',
  Ready: 'The observer has signed that both agree',
  Lease: 'Which process may write',
  Route: 'Where requests go',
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
  const endKey = useEndKey(list);
  return (
    <section
      ref={scroller}
      className="services"
      aria-label={`${targets.length} services, trouble first`}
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
            {targets[index] && <Rows target={targets[index]} first={ahead.get(targets[index].target)?.join(', ')} />}
          </tbody>
        ))}
        <Gap px={list.getTotalSize() - (items.at(-1)?.end ?? 0)} />
      </table>
    </section>
  );
}

const Gap = ({ px }: { readonly px: number }) => px > 0 && <tbody aria-hidden="true" style={{ height: px }} />;
const NONE = <span className="muted">–</span>;

const Rows = memo(function Rows(props: { readonly target: TargetStatus; readonly first: string | undefined }) {
  const { target } = props;
  const [first, ...others] = target.incarnations;
  const notes = notesOf(target, props.first);
  const isUnseen = isOutOfSight(target);
  const rowSpan = others.length + 1;
  return (
    <>
      <tr>
        <th scope="rowgroup" rowSpan={rowSpan}>
          <Link href={`/services/${target.target}`}>{target.target}</Link>{' '}
          {target.target === OBSERVER && <span className="tag">part of Idunn</span>}
          {target.machine && <span className="tag">on {target.machine.name}</span>}
        </th>
        <td rowSpan={rowSpan}>
          <Health health={target.health} />
        </td>
        {first === undefined ? <SiteCells site={target.static} /> : <Truths of={first} isUnseen={isUnseen} />}
        <td rowSpan={rowSpan} data-label={target.lease && 'Lease'}>
          <Lease target={target} />
        </td>
        <td rowSpan={rowSpan} data-label={(target.route ?? target.static?.endpoint) && 'Route'}>
          <RouteOf target={target} />
        </td>
      </tr>
      {others.map((one, index) => (
        <tr key={index} className="further">
          <Truths of={one} isUnseen={isUnseen} />
        </tr>
      ))}
      {notes.length > 0 && (
        <tr className="further">
          <td colSpan={7} className="remarks">
            {notes}
          </td>
        </tr>
      )}
    </>
  );
});

function Truths({ of, isUnseen }: { readonly of: IncarnationStatus; readonly isUnseen: boolean }) {
  const { role, replica, expected, present, ready, disagreements } = of;
  const label = [replica !== undefined && `replica ${replica}`, role !== 'admitted' && role].filter(Boolean).join(', ');
  return (
    <>
      <td data-label="Expected">
        <Digest value={expected.revision} /> {label && <span className="tag info">{label}</span>}
      </td>
      <td data-label="Present">
        {present === null ? (
          <span className="muted">no report</span>
        ) : (
          <>
            {present.fresh ? present.state : <span className="tag warn">report too old</span>}{' '}
            <span className="muted">
              <Ago at={present.observedAt} />
            </span>
          </>
        )}
      </td>
      <td data-label="Ready">
        {isUnseen ? (
          <span className="muted">unknown</span>
        ) : disagreements.length > 0 ? (
          <Health health="degraded" word="disputed" />
        ) : ready !== null && present?.fresh ? (
          <Health health="healthy" word="ready" />
        ) : (
          <span className="muted">not ready</span>
        )}
      </td>
    </>
  );
}

/** A site has no process: its link stands for Present, and the answer of its route for Ready. */
function SiteCells({ site }: { readonly site: TargetStatus['static'] }) {
  if (site === null) return ['Expected', 'Present', 'Ready'].map((name) => <td key={name}>{NONE}</td>);
  const wordOf = ({ state, directory }: typeof site.linked, agreed: string): string =>
    state !== 'release' ? state : directory === site.directory ? agreed : 'another release';
  const served = site.served && wordOf(site.served, 'served');
  return (
    <>
      <td data-label="Expected">
        <Digest value={site.revision} /> <span className="tag">site</span>
      </td>
      <td data-label="Present">{wordOf(site.linked, 'linked')}</td>
      <td data-label="Ready">{served === 'served' ? <Health health="healthy" word={served} /> : (served ?? NONE)}</td>
    </>
  );
}

function Lease({ target: { lease, incarnations } }: { readonly target: TargetStatus }) {
  if (lease === null) return NONE;
  const holder = incarnations.find(({ activation }) => activation !== null && activation === lease.activation);
  return (
    <span title={lease.activation ?? undefined}>
      {lease.state !== 'held' ? (
        <span className="muted">{lease.state === 'none' ? 'nobody' : lease.state}</span>
      ) : holder === undefined ? (
        <Digest value={lease.activation ?? 'unknown'} length={12} />
      ) : (
        <Digest value={holder.expected.revision} />
      )}{' '}
      <span className="muted">epoch {lease.epoch}</span>
    </span>
  );
}

function RouteOf({ target: { route, static: site } }: { readonly target: TargetStatus }) {
  const endpoint = route?.endpoint ?? site?.endpoint;
  if (!endpoint) return NONE;
  const members = route?.members.length ?? 1;
  return (
    <>
      <code>{[endpoint, ...(route?.prefixes ?? [])].join(' ')}</code>{' '}
      {members !== 1 && <span className="tag">{members === 0 ? 'empty' : `${members} members`}</span>}
    </>
  );
}
