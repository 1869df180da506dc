import type { BatchAnswer } from '@idunn/client';
import { writersText } from '@idunn/client/database-words';
import { podsText } from '@idunn/client/words';
import { SERVER_NAMES, serverStoreOf } from '@idunn/schemas/traits';
import { Link } from 'wouter';
import { ActionButton } from '../../actions/action-button.tsx';
import { useAnswer } from '../../api.ts';
import { Ago, Digest, Duration, Refusal } from '../../components/index.ts';
import { useFleet } from '../../live/index.ts';
import { serviceLink, Table, type TabProps, Tag, words } from './bits.tsx';
import { Builds } from './builds.tsx';

const State = ({ is, good }: { readonly is: string; readonly good: string }) => (
  <Tag tone={is === good ? 'good' : 'warn'}>{is}</Tag>
);

/** The parts that only some targets have. */
export default function Details({ status }: TabProps) {
  const { target, queued, replicas, pods, admitted, jobs, dependencies, route } = status;
  const server = serverStoreOf(status);
  return (
    <>
      <Builds status={status} />
      <Table
        title="Queued"
        rows={queued}
        columns={{
          Transaction: ({ transaction }) => (
            <Link href={serviceLink(target, { transaction })}>{transaction.slice(0, 11)}</Link>
          ),
          Asked: ({ actor, since }) => words(actor, <Ago at={since} />),
          Action: ({ transaction }) => <ActionButton action={{ kind: 'cancel', target, transaction }} small />,
        }}
      />
      <Table
        title={`Replicas: ${replicas?.wanted} wanted, ${replicas?.bound} in the binding`}
        rows={replicas?.each}
        columns={{
          Replica: (one) => one.replica,
          State: ({ state, phase }) => words(<State is={state} good="serving" />, phase),
          Commit: (one) => one.admitted && <Digest value={one.admitted.revision} />,
          'Next restart': ({ continuity: { nextAttemptAt } }) => nextAttemptAt && <Ago at={nextAttemptAt} />,
        }}
      />
      {pods?.reason && <p className="notice warn">{pods.reason}</p>}
      <Table
        title={pods === undefined ? '' : podsText(pods)}
        rows={pods?.each}
        columns={{
          Pod: (one) => <code>{one.name}</code>,
          Node: (one) => one.node ?? 'none yet',
          State: ({ ready, reason }) => words(<State is={ready ? 'ready' : 'not ready'} good="ready" />, reason),
          Restarts: (one) => one.restarts,
        }}
      />
      <Table
        title={server ? SERVER_NAMES[server.kind] : ''}
        rows={server && [server]}
        columns={{ Database: (one) => <code>{one.database}</code>, Writers: writersText }}
      />
      <Table
        title="Companions"
        rows={admitted?.companions}
        columns={{
          Name: (one) => one.name,
          State: ({ state, pid, detail }) => words(<State is={state} good="running" />, pid && `pid ${pid}`, detail),
          Restarts: (one) => one.restarts,
        }}
      />
      <Table
        title="Jobs"
        rows={jobs}
        columns={{
          Job: (one) => one.job,
          Schedule: ({ schedule, timeZone }) => words(<code>{schedule}</code>, timeZone),
          Next: ({ current, nextAt }) =>
            current ? <Tag tone="info">{current.state}</Tag> : nextAt && <Ago at={nextAt} />,
          'Last run': ({ recent: [last] }) =>
            last === undefined
              ? 'never'
              : words(
                  <State is={last.outcome} good="succeeded" />,
                  <Ago at={last.startedAt} />,
                  last.durationMs !== null && words('in', <Duration ms={last.durationMs} />),
                  last.outcome !== 'succeeded' && last.detail,
                ),
        }}
      />
      <Table
        title="Dependencies"
        rows={dependencies}
        columns={{
          Needs: ({ schema, kind }) => words(schema, <Tag>{kind}</Tag>),
          From: ({ provider, address }) =>
            provider === null ? (
              address && `${address.host}:${address.port}`
            ) : (
              <Link href={serviceLink(provider)}>{provider}</Link>
            ),
          State: ({ ready, because }) => words(<State is={ready ? 'ready' : 'not ready'} good="ready" />, because),
        }}
      />
      <Table
        title="Certificates"
        rows={route?.certificates}
        columns={{
          Names: ({ names, file }) => names.join(', ') || file,
          Expires: ({ expiresAt }) => (expiresAt === null ? <Tag tone="warn">unknown</Tag> : <Ago at={expiresAt} />),
        }}
      />
    </>
  );
}

/** The target's open batches, plus the batch named in the URL even if it has ended. */
export function Batches({ target, linked }: { readonly target: string; readonly linked: string | null }) {
  const open = useFleet()?.batches ?? [];
  const own = open.filter(({ targets }) => targets.some((one) => one.target === target));
  const isGone = linked !== null && own.every(({ id }) => id !== linked);
  const read = useAnswer<BatchAnswer>(isGone ? `/v1/batches/${encodeURIComponent(linked)}` : null);
  if (read?.ok === false) return <Refusal refusal={read.refusal} />;
  return [...own, ...(read === null ? [] : [read.value])].map(({ id, title, state, actor, schedule, targets }) => (
    <div key={id} className="stack">
      <Table
        title={`Batch “${title}” of ${actor}: ${state}`}
        rows={targets}
        columns={{
          Target: ({ target: name, transaction }) => (
            <Link href={serviceLink(name, transaction ? { transaction } : {})}>{name}</Link>
          ),
          After: ({ after }) => after.join(', '),
          State: ({ state: is, outcome, refusal }) =>
            words(outcome ? <Tag>{outcome}</Tag> : <Tag tone="info">{is}</Tag>, refusal?.reason, refusal?.remedy),
        }}
      />
      {state !== 'ended' && (
        <p className="row">
          <ActionButton action={{ kind: 'cancel-batch', batch: id }} small />
          {state === 'scheduled' && schedule && words('It is due', <Ago at={schedule.dueAt} />)}
        </p>
      )}
    </div>
  ));
}
