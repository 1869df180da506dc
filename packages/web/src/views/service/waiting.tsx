import type { Answer, LookAddress, WaitingStatus } from '@idunn/client';
import { nameOfActor } from '@idunn/client/timeline';
import { useState } from 'react';
import { Link } from 'wouter';
import { ActionButton } from '../../actions/action-button.tsx';
import { Ago, Digest, Prose, Refusal } from '../../components/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { serviceLink } from './bits.tsx';
import { openCopy } from './open-copy.ts';

interface WaitingProps {
  readonly target: string;
  readonly waiting: WaitingStatus;
}

/** The version that waits for a look, with the buttons that open its copy and decide about it. */
export function Waiting({ target, waiting }: WaitingProps) {
  const { revision, commitSubject, reason, actor, since, transaction, stoppedBy, needs, copy } = waiting;
  const may = mayOperate(useSession(), target);
  const [opened, setOpened] = useState<Answer<LookAddress> | 'opening' | null>(null);
  const answer = opened === 'opening' ? null : opened;
  function open(): void {
    setOpened('opening');
    void openCopy(target).then(setOpened);
  }
  return (
    <section className="card" aria-label="Waiting version">
      <div className="row spread">
        <h2>A new version waits for {needs ? 'your consent' : 'a look'}</h2>
        <span className="row actions">
          {may && (
            <button type="button" className="primary" disabled={opened === 'opening'} onClick={open}>
              {opened === 'opening' ? 'Starting the copy…' : 'Open the copy'}
            </button>
          )}
          <ActionButton action={{ kind: 'go-live', target, waiting }} />
          <ActionButton action={{ kind: 'discard', target, waiting }} />
        </span>
      </div>
      <p>
        {reason ?? commitSubject}{' '}
        <span className="muted">
          <Digest value={revision} /> · prepared by {nameOfActor(actor)} <Ago at={since} /> ·{' '}
          <Link href={serviceLink(target, { transaction })}>see its rehearsal</Link>
        </span>
      </p>
      {stoppedBy && (
        <p className="notice warn">
          <Prose text={`${needs ? '' : 'The rehearsal would have stopped it: '}${stoppedBy}`} />
        </p>
      )}
      <p className="muted">
        Visitors stay on the live version. The copy has your real data, so you log in as usual. It reaches nothing real,
        and nothing that you do there is kept.
      </p>
      {answer?.ok === false && <Refusal refusal={answer.refusal} />}
      {copy === 'running' && <Running address={answer?.ok ? answer.value : null} />}
    </section>
  );
}

function Running({ address }: { readonly address: LookAddress | null }) {
  const { url, websites = [], warnings = [] } = address ?? {};
  const links = websites.length > 1 ? websites : websites.map(({ live }) => ({ live, url }));
  return (
    <div className="notice info" role="status">
      <p>The copy is running. It ends after 30 minutes without use. {warnings.join(' ')}</p>
      {links.map((link) => (
        <p key={link.live}>
          <a href={link.url} target="_blank" rel="noreferrer">
            The copy of {link.live}
          </a>
        </p>
      ))}
    </div>
  );
}
