import './app-card.css';
import type { ServiceSummary } from '@idunn/client';
import { memo } from 'react';
import { Link } from 'wouter';
import { Address } from '../../components/address.tsx';
import { Health, ServiceHealth } from '../../components/index.ts';
import { serviceLink } from '../service/bits.tsx';
import { isFailing, type ListedApp } from './apps.ts';
import { Contents } from './contents.tsx';
import { LastDeployment } from './last-deployment.tsx';
import { notesOf } from './notes.tsx';
import { type Ahead, isNotUp, OBSERVER } from './order.ts';
import { Sparkline } from './sparkline.tsx';

interface AppCardProps {
  readonly app: ListedApp;
  readonly ahead: Ahead;
  readonly summary: ServiceSummary | null | undefined;
}

/**
 * The values that decide whether a card renders again. Each status message creates a new `app`, so its contents count.
 */
const inputsOf = ({ app, ahead, summary }: AppCardProps): readonly unknown[] => [
  ahead,
  summary,
  app.status,
  app.elsewhere,
  ...app.parts,
  ...app.previews,
];

export const AppCard = memo(Card, (before, now) => {
  const [earlier, inputs] = [inputsOf(before), inputsOf(now)];
  return earlier.length === inputs.length && inputs.every((input, at) => input === earlier[at]);
});

function Card({ app, ahead, summary }: AppCardProps) {
  const { status, elsewhere } = app;
  const { target, partOf, previewOf, stagingOf } = status;
  const machine = elsewhere?.home ?? status.machine?.name;
  const shownFailure = summary?.deployment?.tone === 'bad' ? summary.deployment.transaction : undefined;
  return (
    <article className="card app-card">
      <div className="app-card-main">
        <div className="app-card-name">
          <div className="row">
            <h2>
              <Link href={serviceLink(target)}>{target}</Link>
            </h2>
            <AppHealth app={app} />
            {target === OBSERVER && <span className="tag">part of Idunn</span>}
            {partOf && <span className="tag">part of {partOf}</span>}
            {previewOf && <span className="tag">preview of {previewOf}</span>}
            {stagingOf && <span className="tag">staging of {stagingOf}</span>}
            {machine && <span className="tag">on {machine}</span>}
          </div>
          {status.url && (
            <p className="one-line app-card-address">
              <Address status={status} />
            </p>
          )}
        </div>
        <LastDeployment status={status} deployment={summary?.deployment} />
        {summary === null ? (
          <small className="muted">Its history could not be read. The page keeps trying.</small>
        ) : (
          <Sparkline summary={summary} />
        )}
      </div>
      {!elsewhere && (
        <div className="remarks">
          {notesOf(status, ahead.get(target)?.join(', '), shownFailure)}
          <PartNotes app={app} />
        </div>
      )}
      <Contents app={app} />
    </article>
  );
}

function AppHealth({ app: { status, health, elsewhere } }: { readonly app: ListedApp }) {
  if (elsewhere) return <Health health={health} word={elsewhere.word} />;
  return <ServiceHealth status={{ ...status, health }} />;
}

/** Shows the problems and activity of each part. It skips a part that is only stopped or silent along with its app. */
function PartNotes({ app: { status, parts } }: { readonly app: ListedApp }) {
  return parts.map((part) => {
    const isAtRest = ['down', 'never-run'].includes(part.health) && !isNotUp(part) && part.incidents.length === 0;
    const isSilentToo = Boolean(status.machine?.silentSince) && part.machine?.name === status.machine?.name;
    if (isSilentToo || (isAtRest && !status.admitted)) return null;
    const notes = notesOf(part);
    if (notes.length === 0 && !isFailing(part)) return null;
    return (
      <div key={part.target} className="remarks part-remarks">
        <div className="row">
          <Link href={serviceLink(part.target)}>{part.target}</Link> <ServiceHealth status={part} />
        </div>
        {notes}
      </div>
    );
  });
}
