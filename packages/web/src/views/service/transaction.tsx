import type { TargetStatus, TransactionAnswer, TransactionResultAnswer, WaitNoteAnswer } from '@idunn/client';
import { findingRows, mayHaveRun, UNMANAGED_DATA } from '@idunn/client/database-words';
import { Link } from 'wouter';
import { actionsIn } from '../../actions/action.ts';
import { ActionButton } from '../../actions/action-button.tsx';
import { useNow } from '../../clock.ts';
import { Ago, Duration, durationText, Prose, Refusal, Shape } from '../../components/index.ts';
import { useIsStale } from '../../live/index.ts';
import { Facts, serviceLink, Tag, words } from './bits.tsx';
import { useTransaction } from './follow.ts';
import { Lines } from './log.tsx';
import { barsOf, wentWell, withdrawalsOf } from './progress.ts';

const SHAPES = { reached: 'healthy', stopped: 'unhealthy', running: 'deploying', waiting: 'waiting' } as const;

const FAILED = /^(?:rejected|aborted|expired|rolled-back|operator-required|failed|timed-out|skipped|open$)/;

export const Outcome = ({ outcome }: { readonly outcome: string }) => (
  <Tag tone={wentWell(outcome) ? 'good' : FAILED.test(outcome) ? 'bad' : ''}>{outcome}</Tag>
);

export function Transaction({ id, status }: { readonly id: string; readonly status: TargetStatus }) {
  const { tx, output, refusal } = useTransaction(id);
  if (refusal !== null) return <Refusal refusal={refusal} />;
  if (tx === null) return <p className="card muted">Reading the transaction…</p>;
  const { target, kind, result, waitingOn } = tx;
  const live = status.transaction?.id === id ? status.transaction : null;
  const migration = result?.migration ?? live?.migration ?? tx.migration;
  return (
    <section className="card transaction" aria-label="Transaction">
      <div className="row spread">
        <h2 className="sentence">
          {kind === 'continuity' ? 'automatic restart' : kind} {tx.replica && `of replica ${tx.replica} `}
          <span role="status">{result ? <Outcome outcome={result.outcome} /> : <Tag tone="info">{tx.phase}</Tag>}</span>
        </h2>
        <span className="row">
          {(result ? [] : withdrawalsOf(tx)).map((verb) => (
            <ActionButton key={verb} action={{ kind: verb, target, transaction: id }} small />
          ))}
          <Link href={serviceLink(target, { transaction: id })} className="mono" title={id}>
            {id.slice(0, 11)}
          </Link>
        </span>
      </div>
      <p className="muted">
        {tx.actor}, <Ago at={tx.phases[0]?.at ?? tx.since} />
        {tx.reason && `: ${tx.reason}`}
      </p>
      {waitingOn && <Wait wait={waitingOn} target={target} />}
      {result?.refusal && <Refusal refusal={result.refusal} />}
      {result?.refusal && !migration?.database && mayHaveRun(tx.phases) && <p className="muted">{UNMANAGED_DATA}</p>}
      {result && <Measures result={result} />}
      {migration && <Migration migration={migration} />}
      <Timeline tx={tx} />
      {output.length > 0 && (
        <details open={result === null || !wentWell(result.outcome)}>
          <summary>Output</summary>
          <Lines lines={output} label="Build output" />
        </details>
      )}
    </section>
  );
}

function Wait({
  wait: { what, since, until, remedy },
  target,
}: {
  readonly wait: WaitNoteAnswer;
  readonly target: string;
}) {
  return (
    <div className="notice wait">
      <Facts
        of={{
          'Waits on': <strong>{what}</strong>,
          Since: <Ago at={since} />,
          Until: until === null ? 'no limit' : words('at the latest', <Ago at={until} />),
          'What to do': words(
            <Prose text={remedy} />,
            // The buttons for cancel and expire are already shown above.
            ...actionsIn(remedy, target).map((one) => !('transaction' in one) && <ActionButton action={one} small />),
          ),
        }}
      />
    </div>
  );
}

function Measures({ result }: { readonly result: TransactionResultAnswer }) {
  const { durationMs, ownMs, writeGapMs, requests, outcome } = result;
  const counted = (text: string | number) => (requests.measured === false ? 'not counted' : text);
  const hasMoved = ['admitted', 'restored', 'rolled-back'].includes(outcome) && result.static === undefined;
  // A gap longer than the deployment only means that the service was idle.
  const gap = writeGapMs === null ? 'not measured' : writeGapMs > durationMs ? 'none seen' : durationText(writeGapMs);
  const figures = {
    Took: durationText(durationMs),
    'Idunn’s own': durationText(ownMs),
    ...(hasMoved && {
      'Write gap': gap,
      'Requests held': counted(requests.held),
      ...(requests.held > 0 && { 'Longest hold': counted(durationText(requests.longestHoldMs)) }),
      'Requests failed': counted(requests.failed),
    }),
  };
  return (
    <>
      <dl className="figures">
        {Object.entries(figures).map(([name, value]) => (
          <div key={name}>
            <dt className="muted">{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {hasMoved && writeGapMs === null && (
        <p className="muted">Only a program that embeds Idunn, and writes during a handover, reports its gap.</p>
      )}
    </>
  );
}

function Migration({ migration }: { readonly migration: NonNullable<TransactionAnswer['migration']> }) {
  const { kind, from, to, reversible, step, expectedGapMs, tookMs, backup } = migration;
  const change = words(`${from} → ${to}`, <Tag>{step}</Tag>, !reversible && <Tag tone="bad">irreversible</Tag>);
  return (
    <Facts
      of={{
        [kind === 'migrate' ? 'Migration' : 'Fresh root']: change,
        'Expected gap':
          !migration.overlap && (expectedGapMs === null ? 'not rehearsed' : <Duration ms={expectedGapMs} />),
        ...Object.fromEntries(findingRows(migration).map(([label, text]) => [`Rehearsal: ${label}`, text])),
        Ran: tookMs !== null && <Duration ms={tookMs} />,
        Backup: backup && <code>{backup}</code>,
      }}
    />
  );
}

function Timeline({ tx }: { readonly tx: TransactionAnswer }) {
  const isStale = useIsStale();
  return (
    <ol className="timeline" aria-label="Phases">
      {barsOf(tx, useNow()).map(({ phase, note, tookMs, state, start, length }, index) => (
        <li key={index}>
          <Shape health={SHAPES[state]} />
          <span>
            {phase} <span className="unseen">{state}</span>
          </span>
          {isStale && (state === 'running' || state === 'waiting') ? <span>unknown</span> : <Duration ms={tookMs} />}
          <span className={`track is-${SHAPES[state]}`}>
            <span style={{ left: `${start * 100}%`, width: `${length * 100}%` }} />
          </span>
          {note && <span className="note muted">{note}</span>}
        </li>
      ))}
    </ol>
  );
}
