// Renders single topics of a service's status, such as maintenance, traffic, polling and test restores.

import type { DeepReadonly, DeploymentWatch, TargetStatus } from '@idunn/client';
import { fileWritersText, writersText } from '@idunn/client/database-words';
import { whyPushSkipped } from '@idunn/client/words';
import { SERVERS } from '@idunn/kernel';
import { serverStoreOf } from '@idunn/schemas/traits';
import { ago, bytes, duration, plural, short } from '../render/format.ts';
import { lossLine } from '../render/loss.ts';
import { printable } from '../render/print.ts';
import type { Style } from '../render/style.ts';

export function maintenanceLines({ target, maintenance }: TargetStatus, nowMs: number, style: Style): string[] {
  if (maintenance === undefined) return [];
  const { actor, since, reason } = maintenance;
  const why = reason === undefined ? '' : `: ${printable(reason)}`;
  const end = `requests get 503 until idunn maintenance off ${target}`;
  return [`${style.note('maintenance')} by ${actor}, ${ago(since, nowMs)}${why}; ${end}`];
}

export function serverLines(status: TargetStatus): string[] {
  const server = serverStoreOf(status);
  if (server !== undefined) return [`${SERVERS[server.kind].title} ${server.database}: ${writersText(server)}`];
  return status.files === undefined ? [] : [`data: ${fileWritersText(status.files.sharedWriters)}`];
}

export function lastHourLines({ lastHour, lease, static: site }: TargetStatus): string[] {
  if (lastHour === undefined) return [];
  const { requests, errors, p50Ms, p95Ms, cpuPercent, memoryBytes, dataBytes } = lastHour;
  const metric = (name: string, value: number | null, text: (value: number) => string): string =>
    `${name} ${value === null ? 'not measured' : text(value)}`;
  const failed = errors ? plural(errors, 'error') : 'none with a status of 500 or more';
  const traffic = [
    metric('requests', requests, (count) => (count === 0 && !errors ? '0' : `${count}, ${failed}`)),
    ...(p50Ms === null || p95Ms === null ? [] : [`median ${duration(p50Ms)}, 95 % within ${duration(p95Ms)}`]),
  ];
  const used = [
    metric('CPU', cpuPercent, (part) => `${part.toFixed(1)} % of a core`),
    metric('memory', memoryBytes, (most) => `up to ${bytes(most)}`),
    ...(lease === null && dataBytes === null ? [] : [metric('data', dataBytes, bytes)]),
  ];
  return [`last hour: ${traffic.join('; ')}`, ...(site === null ? [`last hour: ${used.join('; ')}`] : [])];
}

const warningLines = ({ detail, remedy }: { readonly detail: string; readonly remedy: string }, style: Style) => [
  `${style.note('warning')} ${printable(detail)}.`,
  ...remedy.split('\n').map((line) => `  ${printable(line)}`),
];

export const writeLines = ({ writes = [] }: Pick<DeepReadonly<TargetStatus>, 'writes'>, style: Style): string[] =>
  writes.flatMap((note) => warningLines(note, style));

export const closedPortLines = ({ closedPorts }: TargetStatus, style: Style): string[] =>
  closedPorts === undefined ? [] : warningLines(closedPorts, style);

/** Whether the polled ref points to another commit than the one that serves, and no running command may change that. */
const isBehind = ({ poll, admitted, static: site, transaction, queued, waiting }: TargetStatus): boolean =>
  poll?.state === 'watching' &&
  poll.skipped === undefined &&
  poll.head !== waiting?.revision &&
  poll.head !== (admitted ?? site)?.revision &&
  transaction === null &&
  queued.length === 0;

export const hasPollProblem = (target: TargetStatus): boolean => target.poll?.state === 'failing' || isBehind(target);

export function pollLines(target: TargetStatus, nowMs: number, style: Style): string[] {
  if (target.poll === undefined) return [];
  const { ref, everyMs, state, head, checkedAt, skipped, refusal } = target.poll;
  const what = `poll    ${ref} every ${everyMs % 60_000 === 0 ? `${everyMs / 60_000} min` : `${everyMs / 1_000} s`}`;
  const checked = checkedAt === null ? '' : `, asked ${ago(checkedAt, nowMs)}`;
  if (refusal !== undefined) {
    return [`${what}${checked}: ${style.bad(refusal.code)} ${printable(`${refusal.reason} ${refusal.remedy}`)}`];
  }
  if (state === 'paused') return [`${what}; paused until idunn up ${target.target}`];
  if (target.transaction?.actor === 'poll' && head !== null)
    return [`${what}${checked}; ${short(head)} is being deployed`];
  if (skipped !== undefined) {
    const why = `${short(head ?? '')} was skipped: ${whyPushSkipped(skipped)}`;
    return [`${what}${checked}; ${why}. idunn up ${target.target} deploys it`];
  }
  if (!isBehind(target)) return [`${what}${checked}`];
  const remedy = `push another commit, or run idunn up ${target.target}`;
  return [`${what}${checked}; ${short(head ?? '')} does not serve, and is not tried again: ${remedy}`];
}

export function tagLines({ target, followedTags, waiting }: TargetStatus, nowMs: number, style: Style): string[] {
  if (followedTags === undefined) return [];
  const { at, checkedAt, failure, heldBack } = followedTags;
  const what = `updates daily at ${at}, ${checkedAt === null ? 'not checked yet' : `checked ${ago(checkedAt, nowMs)}`}`;
  if (failure !== null) return [`${what}: ${style.bad('failed')} ${printable(failure)}`];
  if (heldBack.length === 0 || waiting !== undefined) return [what];
  return [`${what}; ${style.note('held back')}: ${printable(heldBack.join(', '))}. idunn history ${target} says why`];
}

export function dataLines({ data }: TargetStatus, style: Style): string[] {
  if (data?.advice === undefined) return [];
  return [`${style.note('data:')} ${printable(data.advice.reason)}`, `  ${printable(data.advice.remedy)}`];
}

/** Says which data could be lost. A part gets no line, because the line of its app covers it. */
export function lossLines({ possibleLoss: loss, partOf }: TargetStatus, nowMs: number, style: Style): string[] {
  return loss === undefined || partOf !== undefined ? [] : [lossLine(loss, nowMs, style)];
}

export const hasTrialProblem = ({ backupTrial: last }: TargetStatus): boolean =>
  last?.outcome === 'not-tried' || last?.outcome === 'failed' || last?.offsite?.outcome === 'failed';

export function trialLines({ backupTrial: last }: TargetStatus, nowMs: number, style: Style): string[] {
  if (last === undefined) return [];
  const words = { verified: 'verified', loaded: 'loaded', failed: style.bad('failed'), 'not-tried': 'not possible' };
  const why = (reason: string | null): string => (reason === null ? '' : ` (${printable(reason).replace(/\.$/, '')})`);
  const { outcome, reason, triedAt, offsite } = last;
  const copy = offsite ? `; off-site copy ${offsite.outcome.replace('-', ' ')}${why(offsite.reason)}` : '';
  return [`backup  last test restore ${ago(triedAt, nowMs)}: ${words[outcome]}${why(reason)}${copy}`];
}

export function watchText({ state, until, because, isWithdrawn }: DeploymentWatch, nowMs: number): string {
  if (isWithdrawn) return `blame withdrawn: ${printable(because ?? '')}`;
  if (state === 'watching') return `watching for errors, ${duration(Math.max(0, Date.parse(until) - nowMs))} to go`;
  const words = { passed: 'no clear rise in errors', recovered: 'the errors have ended', errors: 'errors rose' };
  const verdict = state in words ? words[state as keyof typeof words] : state.replace('-', ' ');
  return `${verdict}: ${printable(because ?? '')}`;
}

/** The state of the watch after a deployment. Errors and rollbacks get no line, because an incident reports them. */
export const watchLines = ({ watch }: TargetStatus, nowMs: number): string[] =>
  watch === undefined || watch.state === 'errors' || watch.state === 'rolled-back'
    ? []
    : [`watch   ${watchText(watch, nowMs)}`];
