import type { HistoryEntryAnswer } from '@idunn/client';
import { abridged, plural } from '@idunn/client/words';
import { memo, useEffect, useState } from 'react';
import { Link } from 'wouter';
import { Digest, dateTimeText, Refusal, Shape } from '../../components/index.ts';
import { Subject } from '../../components/subject.tsx';
import { Table } from '../../components/table.tsx';
import { type Chain, checkChain } from './chain.ts';
import { useEntries } from './entries.ts';

const PAGE_ENTRIES = 100;
const BODY_CHARACTERS = 140;

const hrefOf = (subject: string | null, more: Record<string, string> = {}): string =>
  `/activity?${new URLSearchParams({ ...(subject && { subject }), ...more })}`;

/** Every stored entry of the history, and the check of their chain. */
export function Records({ subject, before }: { readonly subject: string | null; readonly before: string | null }) {
  const { entries, refusal, more, older } = useEntries(subject, before, PAGE_ENTRIES);
  if (entries === null) return refusal && <Refusal refusal={refusal} />;
  if (entries.length === 0) return <p className="empty">The history has no such entry.</p>;
  return (
    <>
      {refusal && <Refusal refusal={refusal} />}
      <Checked entries={entries} />

      <Table head={['Entry', 'When', 'Subject', 'Kind', 'Who', 'Body']}>
        {entries.map((entry) => (
          <Entry key={entry.digest} entry={entry} />
        ))}
      </Table>
      <p>
        {more === null && <span className="muted">There is no older entry.</span>}
        {more !== null && older === null && <Link href={hrefOf(subject, { before: `${more}` })}>Older entries</Link>}
        {more !== null && older !== null && (
          <button type="button" onClick={() => void older()}>
            Show older
          </button>
        )}
      </p>
    </>
  );
}

const When = ({ at }: { readonly at: string }) => (
  <time className="muted" dateTime={at} title={at}>
    {dateTimeText(at)}
  </time>
);

const transactionHref = (subject: string, id: string): string =>
  `/services/${subject.replace(/~\d+$/, '')}?transaction=${encodeURIComponent(id)}`;

const Entry = memo(({ entry }: { readonly entry: HistoryEntryAnswer }) => {
  const { sequence, at, subject, kind, actor, body, digest, previous } = entry;
  const { transaction, target: _, ...rest } = Object(body) as Readonly<Record<string, unknown>>;
  const words = Object.entries(rest).flatMap(([key, value]) =>
    value === null ? [] : `${key}=${JSON.stringify(value)}`,
  );
  return (
    <tr>
      <td className="number muted">{sequence}</td>
      <td>
        <When at={at} />
      </td>
      <td>
        <Subject name={subject} />
      </td>
      <td>
        {typeof transaction === 'string' ? <Link href={transactionHref(subject, transaction)}>{kind}</Link> : kind}
      </td>
      <td className="clipped" data-label="by" title={actor}>
        {actor}
      </td>
      <td className="wide">
        <details>
          <summary className="mono muted">{abridged(words.join(' ')).slice(0, BODY_CHARACTERS) || 'Details'}</summary>
          <pre>{JSON.stringify({ body, digest, previous }, null, 2)}</pre>
        </details>
      </td>
    </tr>
  );
});

function Checked({ entries }: { readonly entries: readonly HistoryEntryAnswer[] }) {
  const [checked, setChecked] = useState<{ chain: Chain; newest: HistoryEntryAnswer | undefined } | null>(null);
  useEffect(() => {
    let isCurrent = true;
    void checkChain(entries, crypto.subtle).then((chain) => isCurrent && setChecked({ chain, newest: entries[0] }));
    return () => void (isCurrent = false);
  }, [entries]);
  if (checked?.newest === undefined) return <p className="muted">Checking the chain…</p>;
  const { chain, newest } = checked;
  if (chain.kind === 'broken') {
    return (
      <p className="notice bad" role="alert">
        The chain is broken: entry {chain.sequence} {chain.because}. Keep a copy of the state, and run idunn doctor.
      </p>
    );
  }
  const { digests, links, gaps } = chain;
  return (
    <p className="muted">
      <Shape health={gaps === 0 && digests > 0 ? 'healthy' : 'unknown'} /> Up to entry {newest.sequence} (
      <Digest value={newest.digest} length={12} />
      ), this page checked {plural(digests, 'digest')} and {plural(links, 'link')} between entries, and all hold.
      {digests === 0 && ' Without TLS the browser computes no digest.'}
      {gaps > 0 && ` It could not check ${plural(gaps, 'link')} across entries that are not shown.`}{' '}
      <Link href="/machines">The checks</Link> read the whole chain.
    </p>
  );
}
