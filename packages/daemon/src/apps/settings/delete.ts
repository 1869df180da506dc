// Deletes an app as `idunn remove --with-parts` does, and then its bindings. After a crash, a repeat finishes it.
import { dirname, join } from 'node:path';
import type { Requester } from '@idunn/authority';
import type { Binding, BindingDocument } from '@idunn/config';
import { type Outcome, ok, refusal, refused, replaceFile, risingId } from '@idunn/kernel';
import { checkCommand, checkConsents } from '../../access/api/ending-routes.ts';
import type { ApiReply } from '../../access/api/serve.ts';
import { readRecord } from '../../core/records.ts';
import { storeConsents } from '../consents.ts';
import { othersThan } from '../domains/apply.ts';
import { callersOf } from '../domains/edit.ts';
import { readBound, readLive } from '../domains/list.ts';
import { deleteBinding, recordGrant, resultOf } from '../new-service/add.ts';
import type { SettingsDeps } from './save.ts';

type Deletion = { readonly deleteState: boolean; readonly accept?: readonly string[] };
type Ending = { readonly kind: 'down' } | ({ readonly kind: 'remove' } & Deletion);

export async function deleteApp(
  deps: SettingsDeps,
  target: string,
  { deleteState, accept = [] }: Deletion,
  by: Requester,
): Promise<Outcome<ApiReply<'deleteApp'>>> {
  await deps.context.fleet.read();
  const app = await readBound(deps, target);
  if (!app.ok) return app;

  const deletion = { deleteState, ...(accept.length > 0 && { accept }) };
  const others = othersThan(deps, target);
  const parts = others.filter(({ binding }) => binding.part_of === target);
  const siblings = parts.filter(({ binding }) => binding.source.server === undefined);
  // The servers go last, because the deletion of a database needs them.
  const members = [app.value, ...siblings, ...parts.filter((part) => !siblings.includes(part))];
  const hasPreviews =
    app.value.binding.previews !== undefined || others.some((other) => other.binding.preview_of === target);
  const outside = others
    .map(({ binding }) => binding)
    .filter((other) => other.part_of !== target && other.preview_of !== target);
  for (const { binding } of members) {
    const barred = refusedIfNeeded(binding, outside) ?? (await refusedIfNotRemovable(deps, binding, deletion));
    if (barred !== null) return barred;
  }

  const consented = await storeConsents(deps.parts, { ...by, target, accept }, true);
  if (!consented.ok) return consented;
  const withdrawn = hasPreviews ? await removePreviews(deps, target, by) : ok(null);
  if (!withdrawn.ok) return withdrawn;
  const stopped = await stopAll(deps, siblings, by);
  if (!stopped.ok) return stopped;
  for (const { binding } of members) {
    const removed = await runEnding(deps, binding.target, { kind: 'remove', ...deletion }, by);
    if (!removed.ok) return removed;
  }

  for (const member of members.toReversed()) {
    const unbound = await unbind(deps, member, deleteState, by);
    if (!unbound.ok) return unbound;
  }
  await deps.context.fleet.read();
  // A push may have started another preview while the binding was still there.
  const late = hasPreviews ? await removePreviews(deps, target, by) : ok(null);
  return late.ok ? ok({ schema: 'idunn.service-deleted/v1', target }) : late;
}

/** Finds what would refuse a removal, such as a freeze, before anything is deleted. */
async function refusedIfNotRemovable(
  deps: SettingsDeps,
  { target, source }: Binding,
  { deleteState, accept }: Deletion,
): Promise<Outcome<never> | null> {
  const { atWork } = await readLive(deps, target);
  const running = atWork === undefined ? null : await readRecord(deps.context.store, 'transaction', atWork);
  // After a crash, the engine finishes the removal that it had begun.
  if (atWork !== undefined && running?.request.kind === 'remove') await resultOf(deps.parts.engine, atWork);
  const removable = checkConsents(await deps.parts.ending.removal({ target, deleteState }), accept);
  if (removable.ok) return null;
  // Ignore that a server is in use, because its app is removed before it.
  return source.server !== undefined && removable.refusal.code === 'provider-in-use' ? null : removable;
}

function refusedIfNeeded(binding: Binding, outside: readonly Binding[]): Outcome<never> | null {
  const { target, preview_of: production } = binding;
  if (production !== undefined) {
    const remedy = `Remove it under Previews of ${production}.`;
    return refused(refusal('request-invalid', `${target} is a preview.`, { remedy }));
  }
  const dependent = outside.find(
    (other) => other.staging_of === target || Object.values(other.secret).some(({ server }) => server === target),
  );
  const [user = dependent?.target] = callersOf(binding, outside);
  if (user === undefined) return null;
  const remedy = `Delete ${user} first, or separate the two with \`idunn edit ${user}\`.`;
  return refused(refusal('provider-in-use', `${user} needs ${target}. Nothing was deleted.`, { remedy }));
}

/** Stops the parts of an app in rounds. A part that another part needs can stop only in a later round. */
async function stopAll(deps: SettingsDeps, parts: readonly BindingDocument[], by: Requester): Promise<Outcome<null>> {
  const stillRunning: BindingDocument[] = [];
  for (const part of parts) {
    const { target } = part.binding;
    if ((await readLive(deps, target)).plan === undefined) continue;
    const stopped = await runEnding(deps, target, { kind: 'down' }, by);
    if (!stopped.ok) stillRunning.push(part);
    if (stillRunning.length === parts.length) return stopped;
  }
  return stillRunning.length === 0 ? ok(null) : stopAll(deps, stillRunning, by);
}

async function runEnding(deps: SettingsDeps, target: string, ending: Ending, by: Requester): Promise<Outcome<null>> {
  const [{ engine }, { ids, clock }] = [deps.parts, deps.context.machine];
  const command = { ...ending, target, operationId: risingId(ids, clock, 'op'), ...by };
  const checked = await checkCommand(deps.parts, command, ok('known'));
  const receipt = checked.ok ? await engine.submit(command) : checked;
  if (!receipt.ok) return receipt;
  const result = await resultOf(engine, receipt.value.transaction);
  return result?.refusal ? refused(result.refusal) : ok(null);
}

/** Records that the app's previews are to be removed. Their own runner then removes each, also after a crash. */
async function removePreviews({ parts, signal }: SettingsDeps, target: string, by: Requester): Promise<Outcome<null>> {
  const previews = await parts.previews?.();
  if (previews === undefined) return ok(null);
  const listed = await previews.list(target, undefined, signal);
  if (!listed.ok) return listed;
  for (const preview of listed.value.previews) {
    const removed = await previews.change(target, { action: 'down', branch: preview.target }, by);
    if (!removed.ok) return removed;
  }
  return ok(null);
}

/** Removes a binding. A hidden copy stays, because the remaining data and backups are of little use without it. */
async function unbind(
  { context, hosts }: SettingsDeps,
  bound: BindingDocument,
  deleteState: boolean,
  by: Requester,
): Promise<Outcome<null>> {
  const { binding, document, digest } = bound;
  const copy = join(dirname(document.file), `.${binding.target}.deleted`);
  const written = await replaceFile(copy, document.text);
  if (written.kind !== 'durable') return refused(refusal('files-unusable', `${copy}: ${written.because}`));
  await recordGrant(context, by, { kind: 'binding.deleted', subject: binding.target, body: { digest } });
  await deleteBinding(document.file, deleteState && hosts.hasFilesHere(binding.node) ? binding.state?.root : undefined);
  return ok(null);
}
