// The files of a service that is made from a template. One of them says where the other came from. Pure.
import { DEFAULT_CATALOGUE } from '@idunn/config';
import { whyReadsOtherFiles } from '@idunn/init';
import { type Outcome, ok, parseJsonOrNull, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';

export const TEMPLATE_FILE = 'compose.yaml';
export const ORIGIN_FILE = '.idunn-template.json';

const templateOrigin = z.object({
  app: z.string(),
  origin: z.string(),
  commit: z.string(),
  /** The commit was the one that a release of Idunn had tested. */
  isTested: z.literal(true).optional(),
  /** The template without the user's edits. It is the base of the next merge. */
  text: z.string(),
});
export type TemplateOrigin = z.infer<typeof templateOrigin>;

export const parseOriginFile = (text: string): TemplateOrigin | null =>
  templateOrigin.safeParse(parseJsonOrNull(text)).data ?? null;

/**
 * Whether a service may have a newer template than the tested commit, because it followed the catalogue's branch until
 * after that. To offer the tested one would offer a downgrade.
 */
export const mayBeNewer = ({ isTested }: TemplateOrigin, storedAtMs: number, listedCommit: string): boolean =>
  listedCommit === DEFAULT_CATALOGUE.commit && !isTested && storedAtMs > Date.parse(DEFAULT_CATALOGUE.committedAt);

/** The files to commit. `composeText` is the template with the user's edits. */
export function filesOfTemplate(
  { app, origin, commit, text }: TemplateOrigin,
  composeText = text,
): Outcome<{ path: string; text: string }[]> {
  const why = whyReadsOtherFiles(composeText);
  if (why !== null) {
    const next = whyReadsOtherFiles(text) === null ? 'Correct your own edits.' : 'Tell the catalogue’s authors.';
    const remedy = `A template must be one valid YAML file that names no file of the server. ${next}`;
    return refused(refusal('compose-invalid', `The compose file of ${app} ${why}.`, { remedy }));
  }
  const tested = commit === DEFAULT_CATALOGUE.commit && { isTested: true };
  const remembered = { schema: 'idunn.template-origin/v1', app, origin, commit, ...tested, text };
  return ok([
    { path: TEMPLATE_FILE, text: composeText },
    { path: ORIGIN_FILE, text: `${JSON.stringify(remembered, null, 2)}\n` },
  ]);
}
