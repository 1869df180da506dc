import type { TargetStatus } from '@idunn/client';
import { ordinaryWait } from '@idunn/client/steps';
import { nameOfActor } from '@idunn/client/timeline';
import { besideSilence, incidentTitle, podsText, remedyFor, symptomText } from '@idunn/client/words';
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { startOf } from '../../actions/action.ts';
import { ActionButton, RemedyButtons } from '../../actions/action-button.tsx';
import { adviceFor } from '../../components/advice.ts';
import { Ago, Prose } from '../../components/index.ts';
import { Silence } from '../../components/silence.tsx';
import { remedyOf } from '../incidents/open.ts';
import { serviceLink } from '../service/bits.tsx';
import { isFleetWide, isNotUp, type StopStatus } from './order.ts';

interface NoteProps {
  readonly tone?: 'bad' | 'warn' | 'wait' | 'info';
  readonly title: ReactNode;
  readonly text?: string | null | undefined;
  readonly remedy?: string;
  /** The action buttons. */
  readonly children?: ReactNode;
}

/** Shortens ids and drops "since" times, which a note's title already gives. The service's view shows the full text. */
const brief = (text: string): string =>
  text.replaceAll(/ \(since \S+Z\)/g, '').replaceAll(/(act-|sha256:)([0-9a-f]{8})[0-9a-f]{24,}/g, '$1$2');

export function Note({ tone, title, text, remedy, children }: NoteProps) {
  return (
    <div className={`notice remark ${tone ?? 'plain'}`}>
      <p>
        <strong>{title}</strong> {text && <Prose text={brief(text)} />}
        {remedy && (
          <span className="remedy">
            <Prose text={/^idunn [^.,;`]+$/.test(remedy) ? `\`${remedy}\`` : remedy} />
          </span>
        )}
      </p>
      {children}
    </div>
  );
}

export function StopNote(props: {
  readonly kind: 'freeze' | 'hold';
  readonly stop: StopStatus;
  readonly target: string | null;
}) {
  const { kind, stop, target } = props;
  const stopped = `${kind === 'freeze' ? 'Deployments' : 'Restarts'}${target === null ? ' of all services' : ''}`;
  const title = (
    <>
      {stopped} {kind === 'freeze' ? 'frozen' : 'held'} by {nameOfActor(stop.by)} <Ago at={stop.since} />:
    </>
  );
  return (
    <Note tone={kind === 'freeze' ? 'info' : 'warn'} title={title} text={stop.reason}>
      <RemedyButtons remedy={stop.clearedBy} target={target ?? ''} />
    </Note>
  );
}

const KIND_WORDS: Readonly<Record<string, string>> = { deploy: 'deployment', continuity: 'automatic restart' };

const timed = (before: string, at: string, after = '', bare = false) => (
  <>
    {before} <Ago at={at} bare={bare} />
    {after}
  </>
);

/**
 * The notes for a service's card, the worst first. `first` names the services that a batch deploys before this one.
 * `shownFailure` is a failed transaction that the card already shows.
 */
export function notesOf(status: TargetStatus, first?: string, shownFailure?: string): readonly ReactNode[] {
  const { target, machine, transaction, continuity, down, away, adoption, hold, replicas, pods } = status;
  const notes: ReactNode[] = [];
  const add = (note: NoteProps, code = ''): void => {
    const buttons = note.remedy && <RemedyButtons remedy={note.remedy} target={target} />;
    const remedy = remedyFor(target, note.remedy ?? '');
    notes.push(
      <Note key={notes.length} {...note} remedy={adviceFor(code, remedy) ?? remedy}>
        {note.children ?? buttons}
      </Note>,
    );
  };
  if (machine?.silentSince) {
    notes.push(
      <Silence
        key="machine"
        name={machine.name}
        cluster={machine.cluster}
        since={machine.silentSince}
        phase={transaction?.phase}
        className="notice remark warn"
      />,
    );
  }
  const wait = transaction?.waitingOn;
  const kind = transaction && (KIND_WORDS[transaction.kind] ?? transaction.kind);
  const queued = status.queued.length > 0 ? ` (${status.queued.length} more in the queue)` : '';
  const why = status.failed && (
    <Link href={serviceLink(target, { transaction: status.failed.transaction })}>See why</Link>
  );
  const isFailureShown = shownFailure !== undefined && shownFailure === status.failed?.transaction;
  const incidents = besideSilence(status).map((one) => ({ ...one, remedy: remedyOf(one, hold) }));
  for (const { code, since, detail, remedy } of incidents) {
    const title = timed(`${incidentTitle(code)} for`, since, ':', true);
    if (code !== 'deployment-failed') add({ tone: 'bad', title, text: detail, remedy }, code);
    else if (!isFailureShown)
      add({ tone: 'bad', title: timed(incidentTitle(code), since, ':'), text: detail, children: why });
  }
  if (first) add({ tone: 'wait', title: 'Its deployment waits for that of', text: first });
  const doing = wait ? ordinaryWait(wait) : '';
  if (wait && doing === null) {
    const title = timed(`Its ${kind} has waited`, wait.since, ' on', true);
    add({ tone: 'wait', title, text: wait.what + queued, remedy: wait.remedy });
  } else if (transaction !== null) {
    add({ tone: 'info', title: `Its ${kind} is in progress${doing && ':'}`, text: `${doing}${queued}` });
  }
  if (continuity.nextAttemptAt !== null) {
    add({
      tone: 'warn',
      title: timed('Next restart', continuity.nextAttemptAt),
      text: `(${continuity.streak} in a row)`,
    });
  }
  if (status.failed && !isFailureShown && transaction === null && incidents.length === 0 && !isNotUp(status)) {
    add({ tone: 'warn', title: timed('Its last deployment failed', status.failed.at), children: why });
  }
  if (status.waiting && transaction === null) {
    const open = <Link href={serviceLink(target)}>Look at it</Link>;
    add({ tone: 'wait', title: timed('A new version has waited', status.waiting.since, '', true), children: open });
  }
  if (status.move) add({ tone: 'warn', title: 'Moving:', text: status.move.steps.at(-1) });
  if (status.maintenance) add({ tone: 'warn', title: 'In maintenance', text: status.maintenance.reason });
  if (symptomText(status)) add({ tone: 'bad', title: 'Failing:', text: symptomText(status) });
  for (const [title, text] of symptomsOf(status)) add({ tone: 'warn', title, text });
  if (pods !== undefined && pods.ready < pods.wanted) {
    add({
      tone: 'warn',
      title: podsText(pods),
      text: pods.reason ?? pods.each.find((pod) => pod.reason)?.reason ?? '',
    });
  }
  if (replicas?.each.some(({ state }) => state !== 'serving')) {
    const { length } = replicas.each.filter(({ state }) => state === 'serving');
    add({ tone: 'warn', title: `${length} of ${replicas.wanted} replicas serve` });
  }
  for (const [kind, stop] of [...status.freezes.map((one) => ['freeze', one] as const), ['hold', hold] as const]) {
    // Skip a freeze or hold that a wait or an incident mentions. A fleet-wide one is shown above the list.
    if (stop === null || isFleetWide(stop) || [wait, ...incidents].some((one) => one?.remedy === stop.clearedBy))
      continue;
    notes.push(<StopNote key={notes.length} kind={kind} stop={stop} target={target} />);
  }
  const advice = transaction === null ? status.data?.advice : undefined;
  if (advice) add({ tone: 'warn', title: 'Code and data may not fit:', text: advice.reason, remedy: advice.remedy });
  if (adoption) add({ tone: 'info', title: `Adopting ${adoption.unit}:`, text: adoption.phase, remedy: adoption.next });
  const deploy = <ActionButton action={{ kind: 'up', target }} small />;
  if (away) add({ title: 'Not on this machine:', text: away.reason, remedy: away.remedy });
  else if (down && transaction === null) {
    const title = timed(`Stopped by ${nameOfActor(down.actor)}`, down.since, down.reason ? ':' : '');
    const start = startOf(status);
    add({ title, text: down.reason, children: start ? <ActionButton action={start} small /> : deploy });
  } else if (status.health === 'never-run' && !first) add({ title: 'Never deployed', children: deploy });
  else if (isNotUp(status) && !first && incidents.length === 0) {
    add({ tone: 'bad', title: 'Not up:', text: 'no deployment got through. Open it to see why.', children: deploy });
  }
  return notes;
}

function symptomsOf({ incarnations, attended, dependencies = [], route, admitted }: TargetStatus) {
  const failed = attended.filter(({ state, reading }) => state !== 'warming' && reading?.good === false);
  const differs = incarnations.some(({ disagreements }) => disagreements.length > 0);
  const lacking = dependencies.filter(({ ready }) => !ready);
  const ended = admitted?.companions?.filter(({ state }) => state !== 'running') ?? [];
  return [
    ...(differs ? [['Idunn cannot confirm that it runs as deployed.', 'Its tab Details says why.'] as const] : []),
    ...failed.map(({ reading }) => ['Its health check fails:', reading?.said] as const),
    ...lacking.map((one) => [`Needs ${one.provider ?? one.capability}, which is not ready`, null] as const),
    ...ended.map(({ name, state, detail }) => [`Its worker ${name} is ${state}`, detail] as const),
    ...(route?.absent ?? []).map(({ backend, because }) => [`${backend} gets no requests:`, because] as const),
  ];
}
