import type { Incidents as Recorded } from '@idunn/client';
import { abridged, incidentTitle } from '@idunn/client/words';
import { useState } from 'react';
import { Link } from 'wouter';
import { RemedyButtons } from '../../actions/action-button.tsx';
import { useAnswer } from '../../api.ts';
import { useHistoryHead } from '../../asking.ts';
import { FleetCommand } from '../../components/command.tsx';
import { Advice, Ago, Duration, dateTimeText, Health, Prose, Refusal, Shape } from '../../components/index.ts';
import { Subject } from '../../components/subject.tsx';
import { Table } from '../../components/table.tsx';
import { useFleet, useIsStale, useLive, useTargetNames, useTargets } from '../../live/index.ts';
import { commandsIn, keyOf, type OpenIncident, openOnes, remedyOf } from './open.ts';

const OPEN_SHOWN = 30;

export default function Incidents() {
  const [fleet, targets, isStale] = [useFleet(), useTargets(), useIsStale()];
  const [limit, setLimit] = useState(OPEN_SHOWN);
  const answer = useAnswer<Recorded>('/v1/incidents', useHistoryHead());
  const recorded = answer?.ok ? answer.value.incidents : [];
  const open = openOnes([...(fleet?.incidents ?? []), ...targets.flatMap(({ incidents }) => incidents)], recorded);
  return (
    <>
      <h1>Incidents</h1>
      <section className="stack" aria-labelledby="open">
        <h2 id="open">
          {isStale ? 'Open when last seen' : 'Open'} <span className="muted">{open.length || ''}</span>
        </h2>
        {answer?.ok === false && !isStale && <Refusal refusal={answer.refusal} />}
        {open.length === 0 && answer?.ok && (
          <p className="card">
            <Health health="healthy" word="without an open incident" />
          </p>
        )}
        {open.slice(0, limit).map((incident) => (
          <Open key={keyOf(incident)} incident={incident} />
        ))}
        {open.length > limit && (
          <button type="button" onClick={() => setLimit(limit + OPEN_SHOWN)}>
            Show more of the other {open.length - limit}
          </button>
        )}
      </section>
      {answer !== null && <Over openIds={answer.ok ? recorded.map(({ id }) => id).join() : null} />}
    </>
  );
}

function Open({ incident }: { readonly incident: OpenIncident }) {
  const { code, subject, since, detail } = incident;
  const names = useTargetNames();
  const remedy = useLive((live) => remedyOf(incident, live.target(subject)?.hold));
  const isHeld = remedy !== incident.remedy;
  const commands = isHeld ? [remedy] : commandsIn(remedy, subject, (word) => names.includes(word));
  const target = commands.includes('idunn restart observer') ? 'observer' : subject;
  return (
    <article className="card">
      <div className="row spread">
        <h3 className="row">
          <Shape health="unhealthy" />
          <Subject name={subject} />
          <span className="tag bad">{incidentTitle(code)}</span>
        </h3>
        <span className="muted">
          for <Ago at={since} bare />, since {dateTimeText(since)}
        </span>
      </div>
      <p title={detail}>
        <Prose text={abridged(detail)} />
      </p>
      <Advice code={code} target={subject} remedy={isHeld ? 'Ask the person who set the hold, or clear it.' : remedy}>
        {commands.length > 0 && commands.map((line) => <FleetCommand key={line} line={line} />)}
      </Advice>
      <div className="row">
        <RemedyButtons remedy={commands.join('; ')} target={target} />
        {commands.includes(`idunn logs ${subject}`) && <Link href={`/services/${subject}?tab=log`}>Read the log</Link>}
        {(commands.includes('idunn doctor') || code === 'region-trouble') && (
          <Link href="/machines">Check the machines</Link>
        )}
      </div>
    </article>
  );
}

/**
 * Lists the closed incidents. The daemon must search its history for them, so they are fetched again only when the open
 * incidents change.
 */
function Over({ openIds }: { readonly openIds: string | null }) {
  const answer = useAnswer<Recorded>('/v1/incidents?all=true', openIds);
  const over = answer?.ok ? answer.value.incidents.filter(({ closedAt }) => closedAt !== null).toReversed() : null;
  return (
    <section className="stack" aria-labelledby="over">
      <h2 id="over">Over</h2>
      {answer?.ok === false && <Refusal refusal={answer.refusal} />}
      {over?.length === 0 && <p className="muted">No incident has ended in the recent history.</p>}
      {over !== null && over.length > 0 && (
        <Table head={['Ended', 'Lasted', 'Subject', 'Incident', 'What happened']}>
          {over.map(({ id, code, subject, since, closedAt, detail }) => (
            <tr key={id}>
              <td className="muted">
                <Ago at={closedAt ?? since} />
              </td>
              <td data-label="lasted">
                <Duration ms={Date.parse(closedAt ?? since) - Date.parse(since)} />
              </td>
              <td>
                <Subject name={subject} />
              </td>
              <td>
                <span className="tag">{incidentTitle(code)}</span>
              </td>
              <td className="wide">
                <Prose text={abridged(detail)} />
              </td>
            </tr>
          ))}
        </Table>
      )}
    </section>
  );
}
