// The daemon's side of `idunn edit`. A binding can grant the machine, so only the operator's socket has these calls.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Requester } from '@idunn/authority';
import type { BindingText, RefusalAnswer, ReplaceBindingRequest } from '@idunn/client';
import { decodeText, digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { parseEdited } from '../domains/apply.ts';
import { pushNotes } from './notes.ts';
import { changedKeys, planEdit, type ReviewedEdit, refusedIfStale, type SettingsDeps, saveEdit } from './save.ts';

/** Reads the file itself, so that a binding with a fault can be repaired. */
export async function readBindingText({ context }: SettingsDeps, target: string): Promise<Outcome<BindingText>> {
  const { fleet, targets } = await context.fleet.read();
  if (!targets.includes(target)) return refused(refusal('target-not-bound', `There is no service ${target}.`));
  const bound = fleet.bindings.get(target);
  const production = bound?.binding.preview_of;
  if (production !== undefined) {
    const remedy = `Run idunn edit ${production}, and change [previews].`;
    return refused(refusal('request-invalid', 'Idunn writes the binding of a preview anew at each push.', { remedy }));
  }
  const file = bound?.document.file ?? join(context.fleet.directory, 'bindings', `${target}.toml`);
  const read = await readFile(file).then(decodeText, () => null);
  if (read === null || !('text' in read)) return refused(refusal('files-unusable', `${file} cannot be read as text.`));
  return ok({ schema: 'idunn.binding-text/v1', target, file, digest: digestBytes(read.text), text: read.text });
}

export async function replaceBinding(
  deps: SettingsDeps,
  target: string,
  request: ReplaceBindingRequest,
  by: Requester,
): Promise<Outcome<ReviewedEdit>> {
  const read = await readBindingText(deps, target);
  if (!read.ok) return read;
  const saved = { binding: { target }, document: read.value };
  const edited = refusedIfStale(saved, request.digest) ?? parseEdited(deps, saved, request.text);
  if (!edited.ok) return edited;
  const { binding, document } = edited.value;
  if (binding.target !== target) {
    const remedy = `Keep the line target = "${target}".`;
    return refused(refusal('invalid-value', 'An edit cannot rename a service.', { remedy }));
  }
  const before = deps.context.fleet.last.fleet.bindings.get(target);
  const startsPolling = before?.binding.source.poll === undefined && binding.source.poll !== undefined;
  const review: ReviewedEdit = {
    schema: 'idunn.settings-change/v1',
    target,
    changes: before ? changedKeys(before.document.value, document.value) : [],
    notes: startsPolling && binding.source.image === undefined ? pushNotes(binding) : [],
    deployment: null,
  };
  if (request.dryRun !== true)
    return saveEdit(deps, saved, { text: document.text, deploys: request.deploys === true, by }, review);
  if (before === undefined)
    return ok({ ...review, notes: [`This repairs the binding. Afterwards, idunn plan ${target} shows its effect.`] });
  const planned = await planEdit(deps, edited.value);
  if (!planned.ok) return ok({ ...review, obstacle: planned.refusal as RefusalAnswer });
  return ok({ ...review, ...planned.value, notes: [...review.notes, ...planned.value.notes] });
}
