// Writes and discards the draft of a project's binding. The draft exists while `idunn up` asks its questions, so that
// Compose can already read the commit on this machine.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Requester } from '@idunn/authority';
import type { ProjectSettings } from '@idunn/client';
import { boundSecrets, parseBinding } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ApiReply } from '../../access/api/serve.ts';
import { readRecord } from '../../core/records.ts';
import { deleteBinding, writeBinding } from '../new-service/add.ts';
import { type ProjectDeps, settingsOf } from './change.ts';
import { projectMachine } from './machine.ts';
import { DRAFT_LINE } from './stage.ts';
import { draftText, type ProjectDraft } from './text.ts';

const fileOf = ({ context }: ProjectDeps, target: string): string =>
  join(context.fleet.directory, 'bindings', `${target}.toml`);

const textOf = (file: string): Promise<string | null> => readFile(file, 'utf8').catch(() => null);

/** Writes the draft, in place of one that an interrupted command has left. */
export async function draftProject(
  deps: ProjectDeps,
  target: string,
  request: ProjectDraft,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<ProjectSettings>> {
  const { fleet } = deps.context;
  const file = fileOf(deps, target);
  // Parsing proves that `target` is a valid service name, before the name is used in a path.
  const checked = parseBinding(draftText(target, request, '/unknown'), file);
  if (!checked.ok) return checked;
  const root = await projectMachine(deps, target, checked.value.binding.node).proposeRoot();
  if (!root.ok) return root;
  const text = draftText(target, request, root.value);
  const parsed = parseBinding(text, file);
  if (!parsed.ok) return parsed;
  if ((await textOf(file))?.startsWith(DRAFT_LINE)) await discardProject(deps, target, by, signal);
  try {
    if ((await writeBinding(file, text)) === 'exists') {
      return refused(
        refusal('init-exists', `${file} exists; nothing was written.`, { remedy: 'Choose another name.' }),
      );
    }
  } catch (error) {
    const remedy = 'Correct that on the daemon’s machine, and run idunn up again.';
    return refused(refusal('init-not-written', messageOf(error), { remedy }));
  }
  await fleet.read();
  return ok(settingsOf(parsed.value));
}

/** Deletes a draft with its secrets and its pushed commits. */
export async function discardProject(
  deps: ProjectDeps,
  target: string,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<ApiReply<'discardProject'>>> {
  const { context, drivers } = deps;
  const file = fileOf(deps, target);
  const text = await textOf(file);
  if (text?.startsWith(DRAFT_LINE) !== true) {
    const remedy = `To end a service, run idunn remove ${target}.`;
    return refused(refusal('request-invalid', `The binding of ${target} is not a draft.`, { remedy }));
  }
  // Skip the cleanup if a service of this name has existed. It may come back, and then needs its secrets.
  if ((await readRecord(context.store, 'target', target)) === null) {
    const parsed = parseBinding(text, file);
    for (const { name } of parsed.ok ? boundSecrets(parsed.value.binding) : []) {
      await context.secrets.remove(target, name, by);
    }
    await drivers.source.forgetPushed(target, signal);
    drivers.subjects?.forget(target);
    if (parsed.ok) await projectMachine(deps, target, parsed.value.binding.node).forgetDraft();
  }
  await deleteBinding(file, undefined);
  await context.fleet.read();
  return ok({ schema: 'idunn.service-deleted/v1', target });
}
