// `idunn ladder copy` between the services of two fleets. The upper one scrubs a backup, and the lower one restores it.
import type { Readable } from 'node:stream';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Discard, Slot } from '@idunn/ladder';
import { clearCopy } from './clear-copy.ts';
import { dryRun } from './code.ts';
import type { CommandOutput, LadderContext } from './context.ts';
import { confirmDiscard } from './discard.ts';

const DISCARD: Discard = { kind: 'unknown', because: 'the copy replaces all its data' };
const SCRUBS =
  'add neutralise: [{ what: …, statement: … }] or scrub: [bin/scrub]. scrub: false copies the data as it is.';

const lacking = (what: string, remedy: string): Outcome<never> =>
  refused(refusal('place-missing', `The places file has no ${what}.`, { remedy }));

export async function copyService(
  context: LadderContext,
  above: Slot,
  below: Slot,
  options: { readonly allowSkip?: boolean; readonly confirm?: string; readonly dryRun?: boolean },
): Promise<Outcome<CommandOutput>> {
  const { guard, open, say } = context;
  const [from, to, { allowSkip = false }] = [above.name, below.name, options];
  const cleared = options.dryRun === true ? null : await clearCopy(context, from, to, allowSkip);
  if (cleared?.ok === false) return cleared;
  const allowed = cleared === null ? guard.previewMove('data', { slot: from }, { slot: to }, { allowSkip }) : null;
  if (allowed?.ok === false) return allowed;
  const [original, receiver] = [open.service?.(above), open.service?.(below)];
  if (original === undefined || receiver === undefined)
    return lacking(`service for ${from}`, `Under slots.${from}, add service: { name: SERVICE }.`);
  const { name: workload, ...settings } = receiver;
  if (settings.scrub === undefined && settings.neutralise.length === 0)
    return lacking(`scrub for ${to}, which could then write to real customers`, `Under slots.${to}.service, ${SCRUBS}`);
  const neutralised = settings.neutralise.map(({ what }) => what);
  const isScrubbed = Array.isArray(settings.scrub) || neutralised.length > 0;
  const backUp = `1. back up ${original.name} in ${from}, ${isScrubbed ? 'and scrub the copy there' : 'with no scrub'}`;
  const restore = `2. send the copy to ${to}, stop ${workload} there, replace its data, and deploy it again`;
  if (cleared === null) return dryRun(`${backUp}\n${restore}`, context, to);

  const [upper, lower] = [await context.operations(above), await context.operations(below)];
  if (!upper.ok) return upper;
  if (!lower.ok) return lower;
  const confirmed = await confirmDiscard(context, below, DISCARD, options.confirm);
  if (!confirmed.ok) return confirmed;
  const source = async (owner: unknown): Promise<Outcome<Readable>> => {
    say(backUp);
    const at = { namespace: above.namespace, workload: original.name, owner };
    const copy = await ofFleet(upper.value.scrubbedCopy?.(at, settings));
    if (copy.ok) say(restore);
    if (copy.ok || Object(copy.refusal.detail).code !== 'scrub-failed') return copy;
    const remedy = `${to} keeps its own data. Correct slots.${to}.service in the places file, and copy again.`;
    return refused({ ...copy.refusal, remedy });
  };
  const order = { namespace: below.namespace, workload, source };
  const notes = await ofFleet(lower.value.replaceData?.(cleared.value, order));
  if (!notes.ok) return notes;
  return ok({
    lines: [`copied: ${to} holds the ${isScrubbed ? 'scrubbed ' : ''}data of ${from}.`, ...notes.value],
    value: { schema: 'idunn.ladder-copy/v1', from, to, parts: [], neutralised, discard: DISCARD, notes: notes.value },
  });
}

function ofFleet<T>(result: T | undefined): T {
  if (result === undefined) throw new TypeError('a places file names a service only for a fleet');
  return result;
}
