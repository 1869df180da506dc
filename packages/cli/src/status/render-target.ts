// Renders one service for `idunn status`.

import type { Status, TargetStatus } from '@idunn/client';
import { remedyFor } from '@idunn/client/words';
import { isReasonToLeave } from '@idunn/install/adopt';
import { replicaLines } from '../down/render-replicas.ts';
import { migrationLabel, migrationText } from '../follow/migration.ts';
import { waitText } from '../follow/phases.ts';
import { dependencyLine } from '../graph/render.ts';
import { hasFailed, jobLine } from '../jobs/render.ts';
import { waitingLines } from '../look/render.ts';
import { silenceLines } from '../machines/render.ts';
import { forwardingStatusLines, moveStatusLines } from '../move/render.ts';
import {
  ago,
  besideSilence,
  incidentTitle,
  plural,
  short,
  shownHealth,
  stageText,
  symptomText,
  timeOf,
} from '../render/format.ts';
import { printable } from '../render/print.ts';
import { healthMark, type Signs, type Style, signsOf } from '../render/style.ts';
import { isSplitWait, isWindowWait, stageLines } from '../rollouts/render.ts';
import { failureLines } from './last-failure.ts';
import { containerLines, containerTroubleLines, projectNoteLines } from './render-containers.ts';
import { truthTable } from './render-incarnations.ts';
import { podLines } from './render-pods.ts';
import { siteHead, siteLines } from './render-site.ts';
import { websiteLines } from './render-websites.ts';
import {
  closedPortLines,
  dataLines,
  hasPollProblem,
  hasTrialProblem,
  lastHourLines,
  lossLines,
  maintenanceLines,
  pollLines,
  serverLines,
  tagLines,
  trialLines,
  watchLines,
  writeLines,
} from './target-notes.ts';

/** One target's full status: a heading, its detail lines, and the table of its incarnations. */
export function renderTarget(target: TargetStatus, nowMs: number, style: Style): string[] {
  const signs = signsOf(style);
  const { admitted } = target;
  const head = [
    style.bold(target.target),
    isStopping(target) ? style.bold('stopping') : healthMark(shownHealth(target), style, target.hasNoCheck),
    ...(admitted === null
      ? siteHead(target.static, nowMs)
      : [
          target.isImage
            ? `image ${short(admitted.revision)} ${target.commitSubject ?? ''}`.trimEnd()
            : `revision ${short(admitted.revision)}`,
          `admitted ${ago(admitted.admittedAt, nowMs)}`,
          ...admitted.processes.map(({ pid }) => `pid ${pid}`),
          ...(target.runsAs === undefined ? [] : [`user ${target.runsAs.uid}`]),
        ]),
    ...(target.machine === undefined ? [] : [`on ${target.machine.name}`]),
    ...(target.partOf === undefined ? [] : [`part of ${target.partOf}`]),
  ].join('  ');
  const branches = branchLines(target, nowMs, style, 'all');
  const truths = truthTable(target.incarnations, nowMs, style);
  const last = truths.length === 0 ? branches.length - 1 : branches.length;
  return [
    head,
    ...branches.map((line, index) => `  ${index === last ? signs.last : signs.branch} ${line}`),
    ...truths.map((line, index) => `  ${index === 0 ? signs.last : '  '} ${line}`),
  ];
}

/** The detail lines of a target. With `trouble`, only the lines that show a problem. */
export function branchLines(target: TargetStatus, nowMs: number, style: Style, shown: 'all' | 'trouble'): string[] {
  const { admitted, adoption, attended, away, down } = target;
  // The service's home is another machine, so advice on its dependencies, jobs or backups here would mislead.
  if (away?.code === 'service-elsewhere' && target.health === 'down' && down && !down.left && !target.move) {
    return [...downLines(target, nowMs), ...target.incidents.map((one) => incidentText(one, nowMs, style))];
  }
  const detail = (lines: string[], hasProblem = false): string[] => (shown === 'all' || hasProblem ? lines : []);
  const certificates = target.route?.certificates ?? [];
  // A failing probe is normal for a program that is still starting.
  const hasBadProbe = attended.some(
    ({ reading, state }) => reading?.good === false && state !== 'warming' && state !== null,
  );
  return [
    ...silenceLines(target, nowMs, style),
    ...(symptomText(target) ? [style.bad(printable(symptomText(target) ?? ''))] : []),
    ...containerTroubleLines(target),
    ...(adoption === undefined
      ? []
      : [`${style.note('adoption')} of ${adoption.unit} is at: ${adoption.phase}. ${adoption.next}`]),
    ...(target.move === undefined ? downLines(target, nowMs) : moveStatusLines(target, style)),
    ...forwardingStatusLines(target, style),
    ...maintenanceLines(target, nowMs, style),
    ...detail(pollLines(target, nowMs, style), hasPollProblem(target) || target.poll?.skipped !== undefined),
    ...tagLines(target, nowMs, style),
    ...waitingLines(target, nowMs, style),
    ...dataLines(target, style),
    ...detail(trialLines(target, nowMs, style), hasTrialProblem(target)),
    ...detail(lossLines(target, nowMs, style)),
    ...detail(watchLines(target, nowMs)),
    ...detail(askedLines(target, nowMs)),
    ...failureLines(target, nowMs, style),
    ...detail(transactionLines(target, style)),
    ...stagedLines(target, style),
    ...target.queued.map(({ transaction, actor, since }) => `queued  ${transaction} by ${actor}, ${ago(since, nowMs)}`),
    ...target.freezes.map((freeze) => `${style.note('frozen')}  ${stopText(freeze, nowMs)}`),
    ...(target.hold === null ? [] : [`${style.note('held')}    ${stopText(target.hold, nowMs)}`]),
    ...detail(siteLines(target.static, style), target.health !== 'healthy' && target.transaction === null),
    ...detail(authorityLines(target, signsOf(style))),
    ...detail(websiteLines(target).map((line) => `website ${line}`)),
    ...detail(serverLines(target)),
    ...detail(lastHourLines(target)),
    ...detail(closedPortLines(target, style), true),
    ...detail(writeLines(target, style)),
    ...routeTroubleLines(target),
    ...certificates.flatMap((one) => detail([certificateLine(one)], one.expiresAt === null)),
    ...detail(replicaLines(target, style), target.health !== 'healthy'),
    ...podLines(target, style, shown),
    ...detail(containerLines(target, nowMs, style).map((line) => `container ${line}`)),
    ...detail(projectNoteLines(target, style)),
    ...(target.dependencies ?? []).flatMap((need) => detail([dependencyLine(need, style)], !need.ready)),
    ...detail(driverLines(target)),
    ...detail(
      target.rollout?.strategy === 'stop-then-start' ? [`rollout stop-then-start: ${target.rollout.reason}`] : [],
    ),
    ...detail(attendedLines(target, nowMs, style), hasBadProbe),
    ...detail(
      companionLines(target, style),
      admitted?.companions?.some(({ state }) => state !== 'running'),
    ),
    ...(target.jobs ?? []).flatMap((job) => detail([jobLine(job, nowMs, style)], hasFailed(job))),
    ...continuityLines(target, nowMs, style),
    ...besideSilence(target).map((one) => incidentText(one, nowMs, style)),
  ];
}

const stopText = ({ by, reason, since, clearedBy }: TargetStatus['freezes'][number], nowMs: number): string =>
  printable(`by ${by}, ${ago(since, nowMs)}: ${reason}; to clear it: ${clearedBy}`);

/** The API's `health` is `deploying` even during a stop, so only the transaction's kind reveals the stop. */
export const isStopping = ({ health, transaction }: TargetStatus): boolean =>
  health === 'deploying' && ['down', 'remove', 'leave'].includes(transaction?.kind ?? '');

function downLines({ target, down, away, adoption, data }: TargetStatus, nowMs: number): string[] {
  if (away !== undefined) return [`away    ${printable(away.reason)} ${printable(away.remedy)}`];
  if (down === undefined) return [];
  if (down.asleep === true) return [`asleep  since it arrived ${ago(down.since, nowMs)}; a request wakes it`];
  if (down.left === true) return [`left    this machine ${ago(down.since, nowMs)}`];
  const last = down.revision === null ? '' : `; it served ${short(down.revision)}`;
  const why = down.reason === undefined ? '' : `: ${printable(down.reason)}`;
  const who = `by ${down.actor}, ${ago(down.since, nowMs)}${why}`;
  if (adoption !== undefined && adoption.phase !== 'adopted') return [`down    ${who}${last}`];
  // After a restore, suggest a commit, because the head of the branch may be the one that made the restore necessary.
  const ref = data?.startWith && data.startWith !== down.revision ? ` --ref ${data.startWith}` : '';
  const next = isReasonToLeave(down.reason ?? '')
    ? 'its data is out of date; to move in again, run idunn adopt for that unit'
    : `to start it: idunn up ${target}${ref}`;
  return [`down    ${who}${last}; ${next}`];
}

/** Who made the last request. A refused request counts too, so it may differ from what runs. */
function askedLines({ asked = null, desired, down }: TargetStatus, nowMs: number): string[] {
  if (asked === null || (desired === 'down' && down !== undefined)) return [];
  const ref = asked.ref === null ? '' : ` ${short(asked.ref)}`;
  return [`asked   last by ${asked.actor}, ${ago(asked.since, nowMs)}: ${asked.rollback ? 'rollback' : desired}${ref}`];
}

function transactionLines({ transaction, staged }: TargetStatus, style: Style): string[] {
  if (transaction === null) return [];
  const { id, kind, actor, phase, since, waitingOn, migration } = transaction;
  const by = actor === undefined ? '' : `, by ${actor}`;
  const line = `${kind}  ${style.bold(phase)} since ${timeOf(since)}${by}  ${style.dim(id)}`;
  const lines = migration === undefined ? [line] : [line, `${migrationLabel(migration)} ${migrationText(migration)}`];
  if (waitingOn === null || isWindowWait(waitingOn) || isSplitWait(staged, waitingOn)) return lines;
  return [...lines, `${style.note('waiting')} ${waitText(waitingOn)}`];
}

function stagedLines({ staged }: TargetStatus, style: Style): string[] {
  if (staged === undefined) return [];
  return [
    `${style.note('rollout')} ${stageText(staged)}`,
    ...stageLines(staged, style).map((line) => `        ${line}`),
  ];
}

function authorityLines({ lease, route, machine }: TargetStatus, signs: Signs): string[] {
  const lines: string[] = [];
  if (lease !== null) {
    const holder = lease.activation === null ? 'nobody' : short(lease.activation);
    lines.push(
      lease.state === 'held'
        ? `lease   epoch ${lease.epoch}, held by ${holder}`
        : `lease   epoch ${lease.epoch}, ${lease.state}`,
    );
  }
  if (route !== null) {
    const members = route.members.map(
      ({ incarnation, backend }) => `${machine?.cluster ? 'its pods' : backend} (${short(incarnation)})`,
    );
    const where = route.prefixes?.map((prefix) => route.endpoint + prefix).join(', ') ?? route.endpoint;
    lines.push(`route   ${where} ${signs.arrow} ${members.length === 0 ? 'nobody' : members.join(', ')}`);
  }
  return lines;
}

function routeTroubleLines({ route }: TargetStatus): string[] {
  const then = route?.members.length === 0 ? 'requests are held, then refused' : 'the others get its requests';
  return (route?.absent ?? []).map(({ backend, because }) => `route   ${backend} has left: ${because}; ${then}`);
}

function certificateLine({
  file,
  names,
  expiresAt,
}: NonNullable<TargetStatus['route']>['certificates'][number]): string {
  // A certificate with names but no expiry date is still to be issued by ACME. In every other case, the names are known
  // only from the certificate itself.
  const lacking = names.length === 0 ? 'cannot be read' : 'has no certificate yet';
  const until = expiresAt === null ? lacking : `until ${expiresAt.slice(0, 10)}`;
  return `tls     ${names.length === 0 ? file : names.join(', ')} ${until}`;
}

function driverLines({ drivers, machine }: TargetStatus): string[] {
  if (drivers === undefined) return [];
  if (machine?.cluster) return ['driver  kubernetes probes, restarts and replaces its pods; no request is held'];
  const { workload, route, firewall } = drivers;
  const end = workload.provesAllProcessesGone ? 'proves the end of every process' : 'sees only the main process end';
  const lines = [`driver  ${workload.name} runs it: ${end}`];
  if (route === null) return lines;
  const can = [
    route.holdsRequests ? 'holds requests' : 'holds no requests',
    route.countsOpenRequests ? 'counts open ones' : 'waits the whole drain',
    route.identifiesMember ? 'sees who answers' : 'cannot see who answers',
  ];
  return [...lines, `driver  ${route.name} carries it${firewall ? ', nftables allows it' : ''}: ${can.join(', ')}`];
}

/** The attendant's last probe reading of each activation that it attends (F5). */
function attendedLines({ attended, incarnations }: TargetStatus, nowMs: number, style: Style): string[] {
  return attended.map(({ reading, inARow, activation }) => {
    if (reading === null) return `${style.note('probe')}   ${short(activation)} has not been probed yet`;
    const { good, said, body, readAt } = reading;
    const verdict = good ? 'good' : style.bad(`bad, ${plural(inARow, 'time')} in a row`);
    const shown = good || body === null || body.trim() === '' ? '' : `: ${body.replaceAll(/\s+/g, ' ').trim()}`;
    const replica = incarnations.find((one) => one.activation === activation)?.replica;
    const label = style.isBrief ? 'health check' : 'probe  ';
    const whose = replica === undefined ? '' : `replica ${replica} `;
    return `${label} ${whose}${verdict}, ${ago(readAt, nowMs)}: ${printable(said + shown)}`;
  });
}

function companionLines({ admitted }: TargetStatus, style: Style): string[] {
  return (admitted?.companions ?? []).map(({ name, state, pid, restarts, detail }) => {
    const text = printable(state === 'unknown' ? `cannot be seen: ${detail}` : (detail ?? state));
    const facts = [...(pid === null ? [] : [`pid ${pid}`]), ...(restarts === 0 ? [] : [plural(restarts, 'restart')])];
    return `process ${name} ${[state === 'running' ? text : style.note(text), ...facts].join(', ')}`;
  });
}

function continuityLines({ continuity }: TargetStatus, nowMs: number, style: Style): string[] {
  if (continuity.streak === 0) return [];
  const next = continuity.nextAttemptAt === null ? '' : `, next attempt at ${timeOf(continuity.nextAttemptAt)}`;
  const due = continuity.nextAttemptAt !== null && Date.parse(continuity.nextAttemptAt) < nowMs ? ' (due)' : '';
  const { lastFailure: why, outOfMemoryAt } = continuity;
  const label = style.bad(style.isBrief ? 'last failure' : (why?.code ?? ''));
  const killed = outOfMemoryAt === undefined ? '' : `, killed for lack of memory at ${timeOf(outOfMemoryAt)}`;
  return [
    `${style.note('restarts')}  ${plural(continuity.streak, 'failure')} in a row${killed}${next}${due}`,
    ...(why === undefined ? [] : [`${label}  ${printable(`${why.reason} What to do: ${why.remedy}`)}`]),
  ];
}

export const incidentText = (
  { code, subject, detail, since, remedy }: Status['incidents'][number],
  nowMs: number,
  style: Style,
): string => {
  const what = `${printable(detail)} (${ago(since, nowMs)})`;
  // The detail of `region-trouble` already begins with its own code and ends with the remedy.
  return code === 'region-trouble'
    ? what
    : `${style.bad(style.isBrief ? incidentTitle(code) : code)}  ${what}; what to do: ${remedyFor(subject, remedy)}`;
};
