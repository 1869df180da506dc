import { serverStoreOf } from '@idunn/schemas/traits';
import './service.css';
import type { TargetStatus } from '@idunn/client';
import { lazy, Suspense } from 'react';
import { Link, useParams, useSearchParams } from 'wouter';
import { Tabs } from '../../components/tabs.tsx';
import { useTarget } from '../../live/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { serviceLink } from './bits.tsx';
import { Heading } from './heading.tsx';
import { Troubles } from './troubles.tsx';
import { Waiting } from './waiting.tsx';

const TABS = [
  { name: 'overview', title: 'Overview', View: lazy(() => import('./overview.tsx')) },
  { name: 'timeline', title: 'Timeline', View: lazy(() => import('../timeline/timeline.tsx')) },
  { name: 'log', title: 'Logs', View: lazy(() => import('../logs/logs.tsx')) },
  { name: 'terminal', title: 'Terminal', View: lazy(() => import('../terminal/terminal.tsx')) },
  { name: 'file', title: 'Compose file', View: lazy(() => import('../compose-file/compose-file.tsx')) },
  { name: 'variables', title: 'Variables', View: lazy(() => import('../variables/variables.tsx')) },
  { name: 'domains', title: 'Domains & password', View: lazy(() => import('../domains/domains.tsx')) },
  { name: 'backups', title: 'Backups', View: lazy(() => import('../backups/backups.tsx')) },
  { name: 'previews', title: 'Previews', View: lazy(() => import('../previews/previews.tsx')) },
  { name: 'settings', title: 'Settings', View: lazy(() => import('../settings/settings.tsx')) },
  { name: 'details', title: 'Details', View: lazy(() => import('./details.tsx')) },
] as const;

/**
 * The tab that the URL selects. Links from earlier versions name `history`, `releases` or only a transaction, and all
 * of these open the timeline.
 */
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
      <h1>There is no service {target}</h1>
      <Link href="/">Show all services</Link>
    </div>
  );
}

/**
 * The tabs to hide, because they would be empty or the user lacks the role. Whether a service has data or a route is
 * known only while it is up, so those tabs stay visible while it is down.
 */
function emptyTabs(status: TargetStatus, mayChange: boolean, isOperator: boolean): Readonly<Record<string, boolean>> {
  const { admitted, static: site, lease, parts, url, previewOf } = status;
  const hasData = lease !== null || serverStoreOf(status) !== undefined || parts !== undefined;
  return {
    log: !mayChange,
    terminal: site !== null || !isOperator,
    file: status.hasNoRepository !== true || !isOperator,
    // A preview's variables cannot be edited, because Idunn rewrites its binding at each push.
    variables: site !== null || !mayChange || previewOf !== undefined,
    domains:
      previewOf !== undefined || (admitted !== null && (status.route === null || url?.startsWith('tcp') === true)),
    settings: !isOperator || previewOf !== undefined,
    previews: status.allowsPreviews !== true || !mayChange,
    backups: site !== null || (status.health === 'healthy' && !hasData),
  };
}

function Known({ status }: { readonly status: TargetStatus }) {
  const { target, transaction, admitted, static: site, asked } = status;
  const [query] = useSearchParams();
  const tab = tabOf(query);
  const session = useSession();
  const empty = emptyTabs(status, mayOperate(session, target), mayOperate(session));
  // A short transaction can begin and end between two messages of the status, but it leaves one of these changed.
  const version = [transaction?.id, admitted?.activation, site?.flippedAt, asked?.since, status.waiting?.since].join();
  return (
    <div className="stack service">
      <Heading status={status} version={version} />
      <Troubles status={status} showsFailure={/^(?:overview|timeline)$/.test(tab.name)} />
      {status.waiting && <Waiting key={status.waiting.transaction} target={target} waiting={status.waiting} />}
      <Tabs label={target} current={tab.name}>
        {TABS.filter((one) => one === tab || !empty[one.name]).map(({ name, title }) => (
          <Link
            key={name}
            href={serviceLink(target, name === 'overview' ? {} : { tab: name })}
            aria-current={name === tab.name && 'page'}
          >
            {title}
          </Link>
        ))}
      </Tabs>
      <Suspense fallback={<p className="empty">Loading…</p>}>
        <tab.View status={status} version={version} />
      </Suspense>
    </div>
  );
}
