import { type EngineApi, type EngineEvent, type IncidentEvent, isUnattended, TAGS_ACTOR } from '@idunn/authority';
import { errorLineOf, nameOfActor, outputIn, remedyFor, withoutIds, withoutOutput } from '@idunn/client/words';
import { pause, type Timers } from '@idunn/kernel';
import { commitText, lastLinesText, type Message, type SubjectOf, titleOf } from './message.ts';
import { deploymentPlace } from './page-link.ts';
import { ToldWarnings, warningText } from './warnings.ts';

/** How long the announcement of a failure waits for an incident about the same deployment. */
export const INCIDENT_WAIT_MS = 15_000;
/** How many incidents about deployments are remembered. */
const RECENT_LIMIT = 256;
/** The incidents that already tell how a deployment ended. */
const ABOUT_DEPLOYMENT = /^(?:deployment-failed|deployment-rolled-back|operator-required|rollout-aborted)$/;
const ANNOUNCED = /^(?:admitted|rejected|aborted|expired|rolled-back)$/;

interface AnnouncerParts {
  readonly fleet: string;
  readonly engine: Pick<EngineApi, 'transaction'>;
  readonly timers: Timers;
  readonly triedCommit: (transaction: string) => Promise<string | undefined>;
  readonly subjectOf: SubjectOf;
  readonly redact: (target: string, text: string) => Promise<string>;
  /** `mustArrive`: the message also goes to the channels that did not ask for deployments. */
  readonly announce: (message: Message, mustArrive: boolean) => void;
  readonly log: (text: string) => void;
}

/** The app's own error, and then what Idunn saw. */
const failureText = (refusal: Parameters<typeof errorLineOf>[0]): string =>
  [errorLineOf(refusal), withoutIds(withoutOutput(refusal.reason))].filter(Boolean).join('\n');

/** Returns the listener that announces each ended deployment and rollback, in order, unless an incident reports it. */
export function announcer(parts: AnnouncerParts): (event: EngineEvent) => void {
  const { fleet, engine, timers, triedCommit, subjectOf, redact, announce, log } = parts;
  /** The recently opened incidents. Each replaces the announcement of one deployment. */
  const opened: IncidentEvent[] = [];
  const told = new ToldWarnings();
  let turn: Promise<void> = Promise.resolve();

  async function announceOutcome({
    target,
    transaction,
    ...result
  }: EngineEvent & { event: 'outcome' }): Promise<void> {
    const view = await engine.transaction(transaction);
    if (view?.kind !== 'deploy' && view?.kind !== 'rollback') return;
    const isLive = result.outcome === 'admitted';
    if (!isLive || view.kind === 'rollback') {
      await pause(timers, INCIDENT_WAIT_MS);
      const begunMs = Date.parse(result.at) - result.durationMs;
      const incidentIndex = opened.findIndex(({ code, detail, ...incident }) =>
        code === 'deployment-failed'
          ? detail.includes(transaction)
          : incident.target === target && Date.parse(incident.at) >= begunMs,
      );
      if (incidentIndex !== -1) return void opened.splice(incidentIndex, 1);
    }

    const { actor, reason } = view;
    const revision = isLive ? result.revision : ((await triedCommit(transaction)) ?? null);
    const [failed, done] =
      view.kind === 'deploy' ? ['Deployment failed', 'Deployed'] : ['Rollback failed', 'Rolled back'];
    const took = `Took ${Math.ceil(result.durationMs / 1_000)} s.${reason === undefined ? '' : ` Reason: ${reason}`}`;
    const { refusal, warnings = [] } = result;
    const hasNews = isLive && told.note(target, view.kind, warnings);
    const output = refusal ? outputIn(refusal) : [];
    const message = {
      title: titleOf(fleet, target, isLive ? `${done}${warnings.length > 0 ? ' with a warning' : ''}` : failed),
      detail: await redact(
        target,
        refusal ? failureText(refusal) : [warningText(warnings), took].filter(Boolean).join('\n'),
      ),
      place: deploymentPlace(target, transaction),
      footer: [
        ...(revision === null ? [] : [`Commit: ${commitText(revision, subjectOf(target, revision))}`]),
        `By: ${nameOfActor(actor)}`,
        ...(refusal ? [`What to do: ${remedyFor(target, refusal.remedy)}`] : []),
        ...(output.length > 1 ? [lastLinesText(await redact(target, output.join('\n')))] : []),
      ],
      isUrgent: false,
    };
    // Nobody watches an automatic update of an image, and nobody has read the warnings of a push.
    announce(message, actor === TAGS_ACTOR || (hasNews && isUnattended(view)));
  }

  return (event) => {
    if (event.event === 'incident' && event.state === 'opened' && ABOUT_DEPLOYMENT.test(event.code)) {
      if (opened.push(event) > RECENT_LIMIT) opened.shift();
    }
    if (event.event !== 'outcome' || event.replica !== undefined || !ANNOUNCED.test(event.outcome)) return;
    turn = turn
      .then(() => announceOutcome(event))
      .catch((error: unknown) => log(`nothing was announced: ${String(error)}`));
  };
}
