// Tells a command's own changes of a binding and its secrets from those of others, and takes them back.

import { askedEntry, flipsOf, lastServed } from '@idunn/authority';
import { type BindingDocument, parseBinding } from '@idunn/config';
import { inline, withoutChange, withTopLevel } from '@idunn/config/toml';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import type { PendingChange } from './checkpoint-record.ts';

export type EditContext = Pick<DaemonContext, 'store' | 'fleet' | 'secrets' | 'machine'>;

export interface OwnEdits extends Pick<PendingChange, 'target' | 'by' | 'live' | 'before' | 'after' | 'secrets'> {
  /** The version of each secret when `after` was read. */
  readonly versions: ReadonlyMap<string, number>;
}

/** `null` if the service has never served. It gets its settings one by one, and has no earlier ones worth keeping. */
export async function noEdits(context: EditContext, target: string, by: OwnEdits['by']): Promise<OwnEdits | null> {
  const live = await releaseServedLast(context, target);
  const bound = live === null ? null : await bindingOf(context, target);
  if (live === null || !bound?.ok) return null;
  const { text } = bound.value.document;
  return { target, by, live, before: text, after: text, secrets: [], versions: await versionsOf(context, target) };
}

/** Takes in what has changed since the last call. Only with `isOwn` does that count as the command's work. */
export async function withLatest(context: EditContext, edits: OwnEdits, isOwn: boolean): Promise<OwnEdits> {
  const { target, by } = edits;
  const bound = await bindingOf(context, target);
  if (!bound.ok) return edits;
  const after = bound.value.document.text;
  const stored = await context.secrets.list(target);
  const secrets = stored.flatMap(({ name, version, changedBy }) => {
    const earlier = edits.secrets.find((one) => one.name === name);
    if (edits.versions.get(name) === version) return earlier ?? [];
    return isOwn && changedBy === by.actor ? { name, version, isNew: earlier?.isNew ?? !edits.versions.has(name) } : [];
  });
  const versions = new Map(stored.map(({ name, version }) => [name, version]));
  return { ...edits, before: isOwn ? edits.before : withoutChange(after, edits), after, secrets, versions };
}

export const hasEdits = ({ before, after, secrets }: OwnEdits): boolean => before !== after || secrets.length > 0;

/** Returns whether anything went back. This is safe to repeat after a failure or a crash. */
export async function undoEdits(context: EditContext, change: PendingChange): Promise<Outcome<boolean>> {
  const { secrets, store, fleet, machine } = context;
  const { target, by } = change;
  if ((await releaseServedLast(context, target)) !== change.live) return ok(false);
  const bound = await bindingOf(context, target);
  if (!bound.ok) return bound.refusal.code === 'target-not-bound' ? ok(false) : bound;
  const { file, text: current } = bound.value.document;
  const text = withConsentsOf(bound.value, withoutChange(current, change));
  // Somebody's later edit may need what the command has added.
  const parsed = parseBinding(text, file);
  if (!parsed.ok) return parsed;

  const [versions, previous] = [await versionsOf(context, target), await secrets.previous.values(target)];
  const own = change.secrets.filter(({ name, version }) => versions.get(name) === version);
  if (text === current && own.length === 0) return ok(false);
  const values = previous.filter(({ name, isInUse }) => isInUse && own.some((one) => one.name === name));
  const stored = values.length === 0 ? ok(null) : await secrets.set(target, values, by);
  if (!stored.ok) return stored;
  const written = text === current ? ok(null) : await rewriteBinding(bound.value, text);
  if (!written.ok) return written;
  await fleet.read(target);
  for (const { name, isNew } of own) if (isNew) await secrets.remove(target, name, by);

  const entry = askedEntry(by, { kind: 'settings.undone', subject: target, atMs: machine.clock.wallMs(), body: {} });
  await store.commit({ mutations: [], history: [entry] });
  return ok(true);
}

/** A consent is no setting, and stays: Idunn asks only once. */
const withConsentsOf = ({ binding: { accept } }: BindingDocument, text: string): string =>
  accept === undefined ? text : withTopLevel(text, 'accept', inline(accept));

async function bindingOf({ fleet }: EditContext, target: string): Promise<Outcome<BindingDocument>> {
  const reading = await fleet.readFor(target);
  if (!reading.ok) return reading;
  const bound = reading.value.fleet.bindings.get(target);
  return bound === undefined ? refused(refusal('target-not-bound', `No binding names ${target}.`)) : ok(bound);
}

async function releaseServedLast({ store }: EditContext, target: string): Promise<string | null> {
  const record = await readRecord(store, 'target', target);
  return (record && (lastServed(record) ?? flipsOf(record)[0])?.release) ?? null;
}

const versionsOf = async ({ secrets }: EditContext, target: string): Promise<ReadonlyMap<string, number>> =>
  new Map((await secrets.list(target)).map(({ name, version }) => [name, version]));
