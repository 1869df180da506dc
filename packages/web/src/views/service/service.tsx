import { serverStoreOf } from '@idunn/schemas/traits';
import './service.css';
import type { History as Entries, TargetStatus } from '@idunn/client';
import { useState } from 'react';
import { Link, useParams, useSearchParams } from 'wouter';
import { ActionButton } from '../../actions/action-button.tsx';
import { useAnswer } from '../../api.ts';
import { Health } from '../../components/index.ts';
import { useTarget } from '../../live/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { serviceLink } from './bits.tsx';
import { Builds } from './builds.tsx';
import { Batches, Details } from './details.tsx';
import { History } from './history.tsx';
import { Log } from './log.tsx';
import { Releases } from './releases.tsx';
import { Rollout } from './rollout.tsx';
import { Transaction } from './transaction.tsx';
import { Troubles } from './troubles.tsx';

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
  const { target, transaction, admitted, static: site, asked, freezes, hold, incidents, jobs } = status;
  const [query] = useSearchParams();
  const tabs = ['overview', ...(site === null ? ['log'] : []), 'history', 'releases'];
  const tab = tabs.find((name) => name === query.get('tab')) ?? 'overview';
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
        {tabs.map((name) => (
          <Link
            key={name}
            href={serviceLink(target, name === 'overview' ? {} : { tab: name })}
            aria-current={name === tab && 'page'}
          >
            {name}
          </Link>
        ))}
      </nav>
      {tab === 'overview' && <Overview status={status} version={version} />}
      {tab === 'log' && <Log status={status} />}
      {tab === 'history' && (
        <History target={target} version={version + JSON.stringify([freezes, hold, incidents.length, jobs])} />
      )}
      {tab === 'releases' && <Releases target={target} chosen={query.get('release')} version={version} />}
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

/** Shows the transaction named in the URL, else the running one, else the latest. */
function Overview({ status, version }: { readonly status: TargetStatus; readonly version: string }) {
  const { target, transaction } = status;
  const [query] = useSearchParams();
  const linked = query.get('transaction');
  const history = useAnswer<Entries>(`/v1/history?subject=${target}&limit=200`, version);
  // Keeps the transaction that has just ended on the screen until the history has been read again.
  const [seen, setSeen] = useState<{ id: string; history: unknown } | null>(null);
  if (transaction !== null && (seen?.id !== transaction.id || seen.history !== history))
    setSeen({ id: transaction.id, history });
  const entries = history?.ok ? history.value.entries : [];
  const outcomes = entries.filter(({ kind }) => kind === 'transaction.outcome');
  const latest = outcomes
    .map(({ body }) => body as { transaction: string; replica?: number })
    .find((one) => !one.replica);
  const id = linked ?? (seen?.history === history ? seen.id : latest?.transaction);
  return (
    <div className="overview">
      <div className="stack">
        <Batches target={target} linked={query.get('batch')} />
        <Rollout
          status={status}
          transaction={id}
          hadOne={entries.some(({ kind }) => kind === 'rollout.changed')}
          version={version}
        />
        <Builds status={status} />
        {status.health === 'down' && !status.down && !transaction && (
          <p className="notice info">
            <span>
              If the program is at fault, commit a fix and deploy. If you added it here and a guess was wrong,{' '}
              <Link href={`/new?again=${target}`}>correct the guess</Link>.
            </span>
          </p>
        )}
        <Details status={status} />
      </div>
      <div className="stack">
        {transaction !== null && transaction.id !== id && (
          <Link className="notice info" href={serviceLink(target)}>
            Another transaction is at work: {transaction.kind}, in {transaction.phase}.
          </Link>
        )}
        {id !== undefined && <Transaction key={id} id={id} status={status} />}
      </div>
    </div>
  );
}
