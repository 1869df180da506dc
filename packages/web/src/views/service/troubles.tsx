import type { TargetStatus } from '@idunn/client';
import { nameOfActor } from '@idunn/client/timeline';
import { abridged, besideSilence, incidentTitle, symptomText } from '@idunn/client/words';
import { actionsIn } from '../../actions/action.ts';
import { ActionButton, RemedyButtons } from '../../actions/action-button.tsx';
import { Advice, Ago, Copy, Prose, Refusal } from '../../components/index.ts';
import { Silence } from '../../components/silence.tsx';

/** Shows everything that blocks the target or needs an operator, each with its remedy. */
export function Troubles({ status, showsFailure }: { readonly status: TargetStatus; readonly showsFailure: boolean }) {
  const { target, machine, freezes, hold, down, away, adoption, continuity } = status;
  // Omit a failed deployment if the tab shows it. The other incidents share one box, as they usually have one cause.
  const incidents = besideSilence(status).filter(
    ({ code }) => code !== 'deployment-failed' || !showsFailure || !status.failed,
  );
  const symptom = symptomText(status);
  const stops = [
    ...freezes.map((one) => ({ ...one, what: 'Frozen' })),
    ...(hold ? [{ ...hold, what: 'Restarts held' }] : []),
  ];
  return (
    <>
      {machine?.silentSince && (
        <Silence
          name={machine.name}
          cluster={machine.cluster}
          since={machine.silentSince}
          phase={status.transaction?.phase}
          className="notice warn"
        />
      )}
      {(incidents.length > 0 || symptom) && (
        <div className="notice bad">
          {incidents.map(({ code, since, detail, remedy }) => (
            <div key={code + detail}>
              <p>
                <strong>{incidentTitle(code)}</strong> for <Ago at={since} bare />: <Prose text={abridged(detail)} />
              </p>
              <Advice code={code} remedy={remedy} />
              <p className="row">
                <RemedyButtons remedy={remedy} target={target} />
              </p>
            </div>
          ))}
          {symptom && (
            <p>
              <strong>Failing:</strong> {symptom}
            </p>
          )}
        </div>
      )}
      {status.move && (
        <div className="notice warn">
          <p>
            <strong>Moving:</strong> {status.move.steps.at(-1)}
          </p>
        </div>
      )}
      {status.maintenance && (
        <div className="notice warn">
          <p>
            <strong>In maintenance</strong> for <Ago at={status.maintenance.since} bare />: visitors get status 503.
            {` ${status.maintenance.reason ?? ''} `}
            <ActionButton action={{ kind: 'end-maintenance', target }} small />
          </p>
        </div>
      )}
      {away && <Refusal refusal={away} />}
      {stops.map(({ what, by, reason, since, clearedBy }) => (
        <div key={clearedBy} className="notice wait">
          <p>
            <strong>{what}</strong> by {nameOfActor(by)} <Ago at={since} />: {reason}{' '}
            <RemedyButtons remedy={clearedBy} target={target} />
          </p>
          {actionsIn(clearedBy, target).length === 0 && (
            <p>
              Only {by} can clear it, <Prose text={`\`${clearedBy}\``} />
              <Copy text={clearedBy.replace(/^as \S+: /, '')} label="the command" />
            </p>
          )}
        </div>
      ))}
      {continuity.nextAttemptAt && (
        <div className="notice warn">
          <p>
            <strong>Restarting</strong>, after {continuity.streak} in a row. The next attempt is due{' '}
            <Ago at={continuity.nextAttemptAt} />.
          </p>
          {continuity.lastFailure && <p>{continuity.lastFailure.reason}</p>}
          {continuity.lastFailure && <Advice {...continuity.lastFailure} />}
        </div>
      )}
      {down && !down.asleep && (
        <div className="notice">
          <p>
            <strong>{down.left ? 'Stopped here by the region' : `Stopped by ${nameOfActor(down.actor)}`} </strong>
            <Ago at={down.since} />
            {down.reason && `: ${down.reason}`}
          </p>
        </div>
      )}
      {adoption && (
        <div className="notice warn">
          <p>
            The adoption of {adoption.unit} is in {adoption.phase}. <Prose text={adoption.next} />
          </p>
        </div>
      )}
    </>
  );
}
