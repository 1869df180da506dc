import { writersText } from '@idunn/client/database-words';
import { podsText } from '@idunn/client/words';
import { SERVERS, serverStoreOf } from '@idunn/schemas/traits';
import { Link } from 'wouter';
import { ActionButton } from '../../actions/action-button.tsx';
import { Ago, Digest } from '../../components/index.ts';
import { serviceLink, Table, type TabProps, Tag, words } from './bits.tsx';
import { Builds } from './builds.tsx';
import { Lives, useLives } from './lives.tsx';

const State = ({ is, good }: { readonly is: string; readonly good: string }) => (
  <Tag tone={is === good ? 'good' : 'warn'}>{is}</Tag>
);

/** How Idunn runs the service: its processes, lease and route, and what only some services have. */
export default function Details({ status }: TabProps) {
  const { target, queued, replicas, pods, dependencies, route } = status;
  const server = serverStoreOf(status);
  return (
    <>
      <Builds status={status} />
      <Lives lives={useLives(target)} />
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
        title={server ? SERVERS[server.kind].title : ''}
        rows={server && [server]}
        columns={{ Database: (one) => <code>{one.database}</code>, Writers: writersText }}
      />
      <Table
        title="Dependencies"
        rows={dependencies}
        columns={{
          Needs: ({ schema, kind, through }) => words(through?.join(', ') ?? schema, <Tag>{kind}</Tag>),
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
