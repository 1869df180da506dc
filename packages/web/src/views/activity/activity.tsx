import type { HistoryEntryAnswer } from '@idunn/client';
import { type Happening, happeningsOf } from '@idunn/client/happenings';
import { abridged, plural } from '@idunn/client/words';
import { memo, useEffect, useState } from 'react';
import { Link, useSearchParams } from 'wouter';
import { Digest, Refusal, Shape } from '../../components/index.ts';
import { Subject, WHOLE_FLEET } from '../../components/subject.tsx';
import { Table } from '../../components/table.tsx';
import { useTargetNames } from '../../live/index.ts';
import { type Chain, checkChain } from './chain.ts';
import { useEntries } from './entries.ts';

/** A deployment has some twenty entries, and one line in the summary. */
const PAGE_ENTRIES = { summary: 500, full: 100 };
const BODY_CHARACTERS = 140;

const hrefOf = (subject: string | null, more: Record<string, string> = {}): string =>
  `/activity?${new URLSearchParams({ ...(subject && { subject }), ...more })}`;

export default function Activity() {
  const [query, setQuery] = useSearchParams();
  const [subject, before] = [query.get('subject') || null, query.get('before')];
  const isFull = query.has('full') || before !== null;
  const subjects = new Set([WHOLE_FLEET, ...useTargetNames(), ...(subject === null ? [] : [subject])]);
  const choose = (name: string | null, full: boolean): void =>
    setQuery({ ...(name && { subject: name }), ...(full && { full: 'true' }) });
  return (
    <>
      <div className="row">
        <h1>Activity</h1>
        <select aria-label="Subject" value={subject ?? ''} onChange={({ target }) => choose(target.value, isFull)}>
          <option value="">Everything</option>
          {[...subjects].map((name) => (
            <option key={name} value={name}>
              {name === WHOLE_FLEET ? 'whole fleet' : name}
            </option>
          ))}
        </select>
        <label>
          <input type="checkbox" checked={isFull} onChange={({ target }) => choose(subject, target.checked)} /> Every
          entry
        </label>
        {before !== null && <Link href={hrefOf(subject, { full: 'true' })}>Back to the newest</Link>}
      </div>
      <Entries key={query.toString()} subject={subject} before={before} isFull={isFull} />
    </>
  );
}

function Entries(props: { readonly subject: string | null; readonly before: string | null; readonly isFull: boolean }) {
  const { subject, before, isFull } = props;
  const { entries, refusal, more, older } = useEntries(subject, before, PAGE_ENTRIES[isFull ? 'full' : 'summary']);
  if (entries === null) return refusal && <Refusal refusal={refusal} />;
  if (entries.length === 0) return <p className="empty">The history has no such entry.</p>;
  return (
    <>
      {refusal && <Refusal refusal={refusal} />}
      <Checked entries={entries} />
      {isFull ? (
        <Table head={['Entry', 'When (UTC)', 'Subject', 'Kind', 'Who', 'Body']}>
          {entries.map((entry) => (
            <Entry key={entry.digest} entry={entry} />
          ))}
        </Table>
      ) : (
        <Table head={['When (UTC)', 'Subject', 'What', 'Outcome', 'Who', 'Why']}>
          {happeningsOf(entries)
            .map((one, index) => <Line key={index} {...one} />)
            .toReversed()}
        </Table>
      )}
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
  <time className="muted" dateTime={at} title={at}>{`${at.slice(0, 10)} ${at.slice(11, 19)}`}</time>
);

const toneOf = (outcome: string): string =>
  /^(?:admitted|restored|done|succeeded)/.test(outcome)
    ? 'good'
    : /^(?:rejected|aborted|expired|rolled-back|operator-required|failed|timed-out|open$|may be lost)/.test(outcome)
      ? 'bad'
      : '';

const Line = memo(({ at, subject, what, outcome, who, why, transaction }: Happening) => (
  <tr>
    <td>
      <When at={at} />
    </td>
    <td>
      <Subject name={subject} />
    </td>
    <td className="clipped" title={what}>
      {transaction === null ? what : <Link href={transactionHref(subject, transaction)}>{what}</Link>}
    </td>
    <td className="clipped" title={outcome}>
      <span className={`tag ${toneOf(outcome)}`}>{outcome}</span>
    </td>
    <td className="clipped" data-label="by" title={who}>
      {who}
    </td>
    <td className="wide">{why}</td>
  </tr>
));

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
