// Where the files of a project from the page come from: a pasted text, an app's template, or a repository.
import { isDeepStrictEqual } from 'node:util';
import type { Requester } from '@idunn/authority';
import { settingLines } from '@idunn/config/toml';
import { pathsOf, projectChoices, settingOfFiles, visibleText } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { SNAPSHOT_ROOT } from '@idunn/kernel/text';
import type { PasteProjectRequest } from '@idunn/schemas';
import type { DraftDeps } from '../new-service/draft.ts';
import { openRepository } from '../new-service/repository.ts';
import type { ProjectDeps } from './change.ts';
import { storeTexts } from './stored-files.ts';
import type { ProjectDraft } from './text.ts';

export interface PageSource {
  readonly draft: ProjectDraft;
  /** Gives the new project, whose binding is still a draft, what it needs to read the commit. Returns that commit. */
  send(): Promise<Outcome<string>>;
}

export type PageSourceDeps = ProjectDeps &
  Pick<DraftDeps, 'isInvited'> & {
    /** The files for the request's `app`. The first is the compose file. */
    readonly appFiles: { path: string; text: string }[] | null;
  };

export async function openPageSource(
  deps: PageSourceDeps,
  { target, text, repository, app }: PasteProjectRequest,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<PageSource>> {
  const { appFiles } = deps;
  const empty = { target, commit: SNAPSHOT_ROOT, files: [] };
  if (appFiles !== null) {
    // Name the compose file, so that a mount's `content` cannot add an override to it.
    const files = appFiles.slice(0, 1).map(({ path }) => path);
    const send = () => storeTexts(deps, empty, appFiles, signal, `Add ${visibleText(app ?? '')}`);
    return ok({ draft: { commit: SNAPSHOT_ROOT, files, publicImages: true }, send });
  }
  if (repository === undefined) {
    const send = () => storeTexts(deps, empty, [{ path: 'compose.yaml', text: text ?? '' }], signal);
    return ok({ draft: { commit: SNAPSHOT_ROOT }, send });
  }
  const opened = await openRepository(deps, repository, async (view) => view, signal);
  if (!opened.ok) return opened;
  const { origin, access, found } = opened.value;
  const paths = found.files.map(({ path }) => path);
  const { choices } = projectChoices(paths, repository.directory ?? '');
  const chosen = choices.find((one) => isDeepStrictEqual(pathsOf(one), repository.files));
  if (chosen === undefined) {
    const reason = `${found.ref} has no ${repository.files.join(' with ')} to run.`;
    return refused(refusal('init-repository-unusable', reason, { remedy: 'Choose another file in “Run with”.' }));
  }
  const originLines = settingLines({ origin, ref: found.ref, ...access.settings });
  const secrets = Object.entries(access.secrets).map(([name, value]) => ({ name, bytes: Buffer.from(value) }));
  return ok({
    draft: { ...settingOfFiles(chosen), commit: found.commit, originLines },
    async send() {
      const stored = secrets.length === 0 ? null : await deps.context.secrets.set(target, secrets, by);
      return stored?.ok === false ? stored : ok(found.commit);
    },
  });
}
