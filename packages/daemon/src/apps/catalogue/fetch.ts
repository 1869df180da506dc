// Fetches one catalogue, and keeps its list and its logos in a folder.
import { mkdir, readFile, unlink } from 'node:fs/promises';
import { extname, join } from 'node:path';
import type { CatalogueSettings } from '@idunn/config';
import type { FoldersRequest, FoldersView, GitSource } from '@idunn/drivers';
import { templateHeadOf, visibleText } from '@idunn/init';
import { messageOf, namesIn, type Outcome, ok, parseJsonOrNull, refusal, refused } from '@idunn/kernel';
import { TOKEN_USER, writeDurably } from '@idunn/release';
import { z } from 'zod';

const FOLDERS = ['templates/compose', 'public/svgs'];
/** A name is shown and typed, so it has only these characters. */
const TEMPLATE_PATH = /^templates\/compose\/([A-Za-z\d][\w.-]{0,63})\.ya?ml$/;
const TEMPLATE_LIMIT = 2_000;
const TEMPLATE_LIMIT_BYTES = 256 * 1_024;
/** The daemon holds a catalogue's templates in memory. Coolify's have a tenth of this. */
const TEXTS_LIMIT_BYTES = 16 * 1_024 ** 2;
const LOGO_LIMIT_BYTES = 1_024 ** 2;
const LOGO_TYPES: Readonly<Record<string, string>> = {
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.jpg': 'image/jpeg',
  '.jpeg': 'image/jpeg',
  '.webp': 'image/webp',
  '.ico': 'image/x-icon',
};

const fetchedTemplate = z.object({
  name: z.string(),
  description: z.string(),
  category: z.string().nullable(),
  tags: z.array(z.string()),
  documentation: z.string().nullable(),
  logo: z.object({ id: z.hex(), type: z.string() }).nullable(),
  text: z.string(),
});
export type FetchedTemplate = z.infer<typeof fetchedTemplate>;

const fetchedList = z.object({
  schema: z.literal('idunn.fetched-catalogue/v1'),
  origin: z.string(),
  ref: z.string().nullable(),
  commit: z.string(),
  atMs: z.number(),
  templates: z.array(fetchedTemplate),
});
export type FetchedList = z.infer<typeof fetchedList>;

export const logoFile = (directory: string, id: string): string => join(directory, 'logos', id);

export const isListOf = (list: FetchedList, { origin, ref }: CatalogueSettings): boolean =>
  list.origin === origin && list.ref === (ref ?? null);

/** `null` if the folder has no readable list. */
export async function readFetchedList(directory: string): Promise<FetchedList | null> {
  const text = await readFile(join(directory, 'list.json'), 'utf8').catch(() => '');
  return fetchedList.safeParse(parseJsonOrNull(text)).data ?? null;
}

interface CatalogueFetch {
  readonly source: Pick<GitSource, 'readFolders'>;
  readonly settings: CatalogueSettings;
  readonly directory: string;
  readonly last: FetchedList | null;
  readonly atMs: number;
}

/** The new list replaces the last one only when it is complete. */
export async function fetchCatalogue(
  { source, settings, directory, last, atMs }: CatalogueFetch,
  signal: AbortSignal,
): Promise<Outcome<FetchedList>> {
  const { origin, ref = null } = settings;
  await mkdir(join(directory, 'logos'), { recursive: true, mode: 0o700 });
  let found = last;
  const request = { origin, ref, folders: FOLDERS, knownCommit: last?.commit ?? null, login: loginOf(settings) };
  const use = async (view: FoldersView): Promise<Outcome<unknown>> => {
    const templates = await readTemplates(view, origin);
    const all = templates.ok ? await withKeptLogos(view, templates.value, directory) : templates;
    if (all.ok)
      found = { schema: 'idunn.fetched-catalogue/v1', origin, ref, commit: view.commit, atMs, templates: all.value };
    return all;
  };
  const read = await source.readFolders(request, use, signal);
  if (!read.ok) return read;
  if (found === null) throw new TypeError('a first fetch that has read no commit');

  const list = { ...found, atMs };
  await writeDurably(join(directory, 'list.json'), JSON.stringify(list), 0o600);
  const used = new Set(list.templates.map(({ logo }) => logo?.id));
  for (const id of await namesIn(join(directory, 'logos'))) if (!used.has(id)) await unlink(logoFile(directory, id));
  return ok(list);
}

function loginOf({ name, token_file, token_user, ca_file }: CatalogueSettings): FoldersRequest['login'] {
  const credential = token_file === undefined ? null : { name: `of catalogue.${name}`, storedFor: name };
  return {
    access: () => ({ credential, tokenUser: token_user ?? TOKEN_USER, hostKeys: [], caFile: ca_file ?? null }),
    readSecret: () =>
      readFile(token_file ?? '').then(ok, (error: unknown) =>
        refused(refusal('source-credential-invalid', `The token_file cannot be read: ${messageOf(error)}.`)),
      ),
  };
}

async function readTemplates(view: FoldersView, origin: string): Promise<Outcome<FetchedTemplate[]>> {
  const idsByName = new Map(
    [...view.files].flatMap(([path, id]) => {
      const name = TEMPLATE_PATH.exec(path)?.[1];
      return name === undefined ? [] : [[name, id] as const];
    }),
  );
  const unusable = (why: string) => refused(refusal('catalogue-unavailable', `${origin} has ${why}.`));
  if (idsByName.size === 0) return unusable('no file templates/compose/NAME.yaml');
  if (idsByName.size > TEMPLATE_LIMIT) return unusable(`more than ${TEMPLATE_LIMIT} templates`);

  const texts = new Map<string, string>();
  const ids = [...idsByName.values()];
  let bytes = 0;
  const read = await view.read(ids, TEMPLATE_LIMIT_BYTES, (id, content) => {
    bytes += content.length;
    if (bytes <= TEXTS_LIMIT_BYTES) texts.set(id, visibleText(content.toString()));
  });
  if (!read.ok) return read;
  if (bytes > TEXTS_LIMIT_BYTES) return unusable(`more than ${TEXTS_LIMIT_BYTES / 1_024 ** 2} MiB of templates`);

  // Git's order would put `wiki-with-mysql.yaml` before `wiki.yaml`.
  const sorted = [...idsByName].toSorted(([one], [other]) => (one.toLowerCase() < other.toLowerCase() ? -1 : 1));
  return ok(
    sorted.flatMap(([name, id]) => {
      const text = texts.get(id) ?? '';
      const { isIgnored, logo: path, tags, ...head } = templateHeadOf(text);
      const [logoId, type] = [view.files.get(`public/${path}`), LOGO_TYPES[extname(path ?? '').toLowerCase()]];
      const logo = logoId === undefined || type === undefined ? null : { id: logoId, type };
      return isIgnored || text === '' ? [] : { name, ...head, tags: [...tags], logo, text: asCoolifys(text) };
    }),
  );
}

/** This comment makes planning read a file as Coolify does. */
const asCoolifys = (text: string): string => (/^# slogan: /m.test(text) ? text : `# slogan: none\n${text}`);

/** Fetches the logos that the folder lacks. A template whose logo is too large has none. */
async function withKeptLogos(
  view: FoldersView,
  templates: readonly FetchedTemplate[],
  directory: string,
): Promise<Outcome<FetchedTemplate[]>> {
  const kept = new Set(await namesIn(join(directory, 'logos')));
  const lacking = new Set(templates.flatMap(({ logo }) => (logo === null || kept.has(logo.id) ? [] : logo.id)));
  const read = await view.read([...lacking], LOGO_LIMIT_BYTES, async (id, content) => {
    await writeDurably(logoFile(directory, id), content, 0o600);
    kept.add(id);
  });
  if (!read.ok) return read;
  return ok(templates.map((one) => (one.logo !== null && kept.has(one.logo.id) ? one : { ...one, logo: null })));
}
