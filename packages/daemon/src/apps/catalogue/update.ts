// Offers a template's change to a service, and stores it on request. Nothing here deploys.
import type { Requester } from '@idunn/authority';
import { pinnedRef } from '@idunn/config';
import { digestJson, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ServiceTemplate, StoredFile, TemplateUpdate, UpdateTemplateRequest } from '@idunn/schemas';
import type { ApiReply } from '../../access/api/serve.ts';
import { servedLast } from '../../deploy/verify/dossier.ts';
import { recordGrant } from '../new-service/add.ts';
import type { ProjectDeps } from '../project-binding/change.ts';
import { hasNoRepository } from '../project-binding/stage.ts';
import { storeTexts } from '../project-binding/stored-files.ts';
import type { Catalogues, FoundTemplate } from './catalogues.ts';
import {
  filesOfTemplate,
  mayBeNewer,
  ORIGIN_FILE,
  parseOriginFile,
  TEMPLATE_FILE,
  type TemplateOrigin,
} from './origin-file.ts';

const CONFLICT = /^<{7} yours\n(.*?)^={7}\n(.*?)^>{7} theirs$/gms;

export type TemplateDeps = ProjectDeps & { readonly catalogues: Catalogues };

/** The newest stored version of a service that was made from a template. */
interface StoredTemplate {
  readonly commit: string;
  readonly storedAtMs: number;
  readonly files: StoredFile[];
  readonly base: TemplateOrigin;
  readonly text: string;
}

/** Returns `null` for a service that is not from a catalogue. */
export async function readStoredTemplate(
  { context, drivers }: ProjectDeps,
  target: string,
  signal: AbortSignal,
): Promise<Outcome<StoredTemplate | null>> {
  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const binding = reading.value.fleet.bindings.get(target)?.binding;
  if (binding === undefined || !hasNoRepository(binding)) return ok(null);
  const choose = (paths: readonly string[]) => (paths.includes(ORIGIN_FILE) ? [ORIGIN_FILE, TEMPLATE_FILE] : []);
  const read = await drivers.source.readPushed(target, choose, signal);
  if (!read.ok || read.value === null) return read.ok ? ok(null) : read;
  const { commit, authoredAtMs: storedAtMs, files, texts } = read.value;
  const textAt = (path: string) => texts.find((file) => file.path === path)?.text;
  const [base, text] = [parseOriginFile(textAt(ORIGIN_FILE) ?? ''), textAt(TEMPLATE_FILE)];
  return ok(base === null || text === undefined ? null : { commit, storedAtMs, files: [...files], base, text });
}

export const refuseWithoutTemplate = (target: string): Outcome<never> =>
  refused(
    refusal('request-invalid', `${target} was not made from a catalogue’s template.`, {
      remedy: 'Name a service that was added with idunn up NAME --app APP.',
    }),
  );

export async function describeTemplate(
  deps: TemplateDeps,
  target: string,
  signal: AbortSignal,
): Promise<Outcome<ServiceTemplate>> {
  const answer = { schema: 'idunn.service-template/v1', target } as const;
  const stored = await readStoredTemplate(deps, target, signal);
  if (!stored.ok || stored.value === null) return stored.ok ? ok({ ...answer, template: null }) : stored;
  const { base, text, commit } = stored.value;
  const listed = await deps.catalogues.find(base.app);
  const update = listed.ok ? await updateOf(deps, stored.value, listed.value, signal) : ok(null);
  if (!update.ok) return update;
  const served = await servedLast(deps.context.store, target);
  const template = {
    app: base.app,
    origin: base.origin,
    commit: base.commit,
    isEdited: asLines(text) !== asLines(base.text),
    isListed: listed.ok,
    undeployed: served !== null && pinnedRef(served.plan) === commit ? null : commit,
    update: update.value,
  };
  return ok({ ...answer, template });
}

async function updateOf(
  { drivers }: ProjectDeps,
  { base, text, commit, storedAtMs }: StoredTemplate,
  listed: FoundTemplate,
  signal: AbortSignal,
): Promise<Outcome<TemplateUpdate | null>> {
  if (listed.text === base.text || mayBeNewer(base, storedAtMs, listed.commit)) return ok(null);
  const texts = { base: asLines(base.text), yours: asLines(text), theirs: asLines(listed.text) };
  if (texts.base === texts.theirs) return ok(null);
  const result = await drivers.source.merge(texts, signal);
  if (!result.ok) return result;
  const { difference, merged, hasConflicts } = result.value;
  const conflicts = Array.from(
    hasConflicts ? merged.matchAll(CONFLICT) : [],
    ({ 1: yours = '', 2: theirs = '', index }) => ({
      line: merged.slice(0, index).split('\n').length,
      yours,
      theirs,
    }),
  );
  return ok({ offer: digestJson([commit, listed.text]), commit: listed.commit, difference, merged, conflicts });
}

/** An editor may have added a byte order mark, or changed the line ends or the last line's end. None is an edit. */
const asLines = (text: string): string =>
  text
    .replace(/^\uFEFF/, '')
    .replaceAll('\r\n', '\n')
    .replace(/(?<!\n)$/, '\n');

export async function updateTemplate(
  deps: TemplateDeps,
  target: string,
  request: UpdateTemplateRequest,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<ApiReply<'updateTemplate'>>> {
  const stored = await readStoredTemplate(deps, target, signal);
  if (!stored.ok) return stored;
  if (stored.value === null) return refuseWithoutTemplate(target);
  const listed = await deps.catalogues.find(stored.value.base.app);
  if (!listed.ok) return listed;
  const update = await updateOf(deps, stored.value, listed.value, signal);
  if (!update.ok) return update;
  // A stored update that has failed offers nothing any more, but the user must be able to correct its file.
  const merged = request.text ?? update.value?.merged;
  if (merged === undefined || request.offer !== (update.value?.offer ?? stored.value.commit)) {
    const reason = `The template or the compose file of ${target} has changed since that difference was shown.`;
    return refused(refusal('state-changed', reason, { remedy: 'Look at the difference again.' }));
  }

  const text = asLines(merged);
  const lines = text.split('\n').flatMap((line, at) => (/^<{7} /.test(line) ? at + 1 : []));
  if (lines.length > 0) {
    const reason = `Your edits of ${target} conflict with the new template, at line ${lines.join(', ')}.`;
    return refused(refusal('template-conflict', reason));
  }
  const files = filesOfTemplate(listed.value, text);
  const saved = files.ok
    ? await storeTexts(deps, { target, ...stored.value }, files.value, signal, `Update ${listed.value.app}`)
    : files;
  if (!saved.ok) return saved;
  const body = { commit: saved.value, app: listed.value.app, templateCommit: listed.value.commit };
  await recordGrant(deps.context, by, { kind: 'template.updated', subject: target, body });
  return ok({ schema: 'idunn.template-updated/v1', target, ref: saved.value });
}
