import { WHOLE_FLEET } from '@idunn/authority';
import type { Client, History } from '@idunn/client';
import { happeningsOf } from '@idunn/client/happenings';
import { readUntil, timelineOf } from '@idunn/client/timeline';
import { type CommonOptions, clientOf, openContext, refuse, show, wasForwarded } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { regionHomes } from '../region/homes.ts';
import { printLines } from '../render/print.ts';
import { renderHappenings, renderHistory, renderTimeline } from './render.ts';

export interface HistoryOptions extends CommonOptions {
  readonly limit?: number;
  readonly machine?: string;
  readonly full?: boolean;
}

const LINES_DEFAULT = 30;

/** `idunn history [SUBJECT]`: the history of the fleet, or of one target or transaction. */
export async function history(
  environment: Environment,
  subject: string | undefined,
  { limit, full = false, ...options }: HistoryOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { style, json } = opened.value;
  const client = clientOf(opened.value, options);
  const filter = subject === undefined ? {} : { subject };
  // A user who names a transaction wants its steps.
  const isFull = full || json || /^(?:tx-)?[0-9a-f]{8,32}$/.test(subject ?? '');
  const lines = limit ?? LINES_DEFAULT;
  const { terminal } = environment.out;
  const linesOf = (read: History) => (terminal ? timelineOf(read, subject) : happeningsOf(read.entries));
  const answer = await (isFull
    ? client.history({ ...filter, ...(limit === undefined ? {} : { limit }) })
    : readBack(client, { ...filter, ...(terminal && { brief: true }) }, (read) => linesOf(read).length >= lines));

  if (answer.ok && subject !== undefined && options.machine === undefined && !wasForwarded(environment)) {
    const home = (await regionHomes(client)).get(subject);
    if (home) printLines(environment.err, [`${home} does not answer, so these are only this machine’s records.`]);
  }

  // Fleet-wide entries are returned for every subject, so they do not prove that the subject exists.
  const isKnown = answer.ok && answer.value.entries.some((entry) => entry.subject !== WHOLE_FLEET);
  if (answer.ok && !isKnown && subject !== undefined && subject !== WHOLE_FLEET) {
    const inspected = await client.inspect(subject);
    if (!inspected.ok) return refuse(environment, json, inspected.refusal);
    // The subject may be something like a commit or a release. Show the history of its deployment then.
    const { kind, id, dossier } = inspected.value;
    const resolved = kind === 'transaction' || kind === 'target' ? id : dossier?.transaction;
    const sameOptions = { ...options, full, ...(limit !== undefined && { limit }) };
    if (resolved !== undefined && resolved !== subject) return history(environment, resolved, sameOptions);
  }

  return show(opened.value, Promise.resolve(answer), (value) => {
    if (isFull) return renderHistory(value, style);
    return terminal
      ? renderTimeline(timelineOf(value, subject).slice(0, lines), style)
      : renderHappenings(happeningsOf(value.entries).slice(-lines), style);
  });
}

const readBack = (client: Client, filter: Parameters<Client['history']>[0], isEnough: (read: History) => boolean) =>
  readUntil((page) => client.history({ ...filter, ...page }), isEnough);
