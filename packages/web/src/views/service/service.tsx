import { serverStoreOf } from '@idunn/schemas/traits';
import './service.css';
import type { TargetStatus } from '@idunn/client';
import { lazy, Suspense } from 'react';
import { Link, useParams, useSearchParams } from 'wouter';
import { ActionButton } from '../../actions/action-button.tsx';
import { Health } from '../../components/index.ts';
import { useTarget } from '../../live/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { serviceLink } from './bits.tsx';
import { Troubles } from './troubles.tsx';

const TABS = [
  { name: 'overview', title: 'Overview', View: lazy(() => import('./overview.tsx')) },
  { name: 'timeline', title: 'Timeline', View: lazy(() => import('../timeline/timeline.tsx')) },
  { name: 'log', title: 'Logs', View: lazy(() => import('../logs/logs.tsx')) },
  { name: 'variables', title: 'Variables', View: lazy(() => import('../variables/variables.tsx')) },
  { name: 'domains', title: 'Domains', View: lazy(() => import('../domains/domains.tsx')) },
  { name: 'backups', title: 'Backups', View: lazy(() => import('../backups/backups.tsx')) },
  { name: 'details', title: 'Details', View: lazy(() => import('./details.tsx')) },
] as const;

/** Released links name the tabs `history` and `releases`, or only a transaction. */
function tabOf(query: URLSearchParams): (typeof TABS)[number] {
  const named = query.get('tab') ?? (query.has('transaction') ? 'timeline' : null);
  const name = named === 'history' || named === 'releases' ? 'timeline' : named;
  return TABS.find((tab) => tab.name === name) ?? TABS[0];
}

export default function Service() {
  const { target = '' } = useParams();
  const status = useTarget(target);
  if (status !== null) return <Known key={target} status={status} />;
  return (
    <div className="empty">
      <h1>This fleet has no service {target}</h1>
      <Link href="/">Go to the fleet</Link>
    </div>
  );
}

function Known({ status }: { readonly status: TargetStatus }) {
  const { target, transaction, admitted, static: site, asked } = status;
  const [query] = useSearchParams();
  const tab = tabOf(query);
  // A short transaction can begin and end between two messages of the status, but it leaves one of these changed.
  const version = [transaction?.id, admitted?.activation, site?.flippedAt, asked?.since].join();
  const endpoint = status.route?.endpoint ?? site?.endpoint;
  return (
    <div className="stack service">
      <div className="row spread">
        <div className="row">
          <h1>{target}</h1>
          <Health health={status.health} hasNoCheck={status.hasNoCheck} />
          {status.machine && <Link href="/machines">on {status.machine.name}</Link>}
          {endpoint?.startsWith('127.') && !status.route?.certificates.length ? (
            <a
              href={`http://${endpoint}${status.route?.prefixes?.[0] ?? ''}`}
              target="_blank"
              rel="noreferrer"
              title="Opens it over HTTP. The address is on the daemon’s machine."
            >
              <code>{endpoint}</code>
            </a>
          ) : (
            endpoint && <code className="muted">{endpoint}</code>
          )}
        </div>
        <Actions status={status} />
      </div>
      {!mayOperate(useSession(), target) && (
        <p className="muted">
          You can look at {target}. To change it you need the role operate or steward:{target}.
        </p>
      )}
      <Troubles status={status} />
      <nav className="tabs" aria-label={target}>
        {TABS.map(({ name, title }) => (
          <Link
            key={name}
            href={serviceLink(target, name === 'overview' ? {} : { tab: name })}
            aria-current={name === tab.name && 'page'}
          >
            {title}
          </Link>
        ))}
      </nav>
      <Suspense>
        <tab.View status={status} version={version} />
      </Suspense>
    </div>
  );
}

function Actions({ status }: { readonly status: TargetStatus }) {
  const { target, admitted, lease, static: site, down, freezes, hold } = status;
  const isUp = admitted !== null || site !== null;
  const isEngaged = (kind: string) =>
    [...freezes, hold].some((one) => one?.clearedBy === `idunn ${kind} clear ${target}`);
  return (
    <div className="row actions">
      <ActionButton action={{ kind: 'up', target }} primary />
      {(isUp || down || status.incidents.length > 0) && <ActionButton action={{ kind: 'rollback', target }} />}
      {admitted && <ActionButton action={{ kind: 'restart', target }} />}
      {admitted &&
        (lease === null || serverStoreOf(status)?.overlap) &&
        (!status.machine || status.machine.cluster) && <ActionButton action={{ kind: 'scale', target }} />}
      {!isEngaged('freeze') && <ActionButton action={{ kind: 'freeze', verb: 'engage', target }} />}
      {admitted && !isEngaged('hold') && <ActionButton action={{ kind: 'hold', verb: 'engage', target }} />}
      {(isUp || status.desired === 'up') && <ActionButton action={{ kind: 'down', target }} />}
    </div>
  );
}
