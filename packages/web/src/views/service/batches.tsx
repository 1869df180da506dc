import type { BatchAnswer } from '@idunn/client';
import { nameOfActor } from '@idunn/client/timeline';
import { Link } from 'wouter';
import { ActionButton } from '../../actions/action-button.tsx';
import { useAnswer } from '../../api.ts';
import { Ago, Refusal } from '../../components/index.ts';
import { useFleet } from '../../live/index.ts';
import { serviceLink, Table, Tag, words } from './bits.tsx';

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
        title={`“${title}” of ${nameOfActor(actor)}: ${state}`}
        rows={targets}
        columns={{
          Service: ({ target: name, transaction }) => (
            <Link href={serviceLink(name, transaction ? { transaction } : {})}>{name}</Link>
          ),
          After: ({ after }) => after.join(', '),
          State: ({ state: is, outcome, refusal }) =>
            words(
              outcome ? (
                <Tag tone={refusal ? 'bad' : 'good'}>{outcome === 'admitted' ? 'live' : outcome}</Tag>
              ) : (
                <Tag tone="info">{is}</Tag>
              ),
              refusal?.reason,
              refusal?.remedy,
            ),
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
