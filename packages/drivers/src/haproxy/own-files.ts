import { execFile } from 'node:child_process';
import { lstatSync } from 'node:fs';
import { rename, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type RouteContract, syncPath, writeDurably } from '@idunn/release';
import type { Snapshot } from '@idunn/router';
import { messageOf } from '../errors.ts';
import { namesIn, readOwnIfThere, unlinkIfThere } from '../files.ts';
import type { RouteBook } from '../proxies/records.ts';
import { fileOf, type HaproxySite, linkOf, shortDigest } from './names.ts';
import { holdScript, render } from './render.ts';

const PROGRAM_MS = 30_000;

/** The first line vouches for the rest, which tells an edit from a file that a dead daemon did not get to replace. */
const sealed = (text: string): string => `# Written by Idunn; do not edit. ${shortDigest(text)}\n${text}`;

export function fileStanding(site: HaproxySite): 'own' | 'edited' | 'missing' {
  try {
    const text = readOwnIfThere(fileOf(site, 'cfg'));
    if (text === null) return 'missing';
    return text === sealed(text.slice(text.indexOf('\n') + 1)) ? 'own' : 'edited';
  } catch {
    return 'edited';
  }
}

export const servedIn = (book: RouteBook): readonly Snapshot[] => book.routes.flatMap(({ served }) => served ?? []);

/** Makes the directory say what the book serves. What the file names is there before it, and goes after it. */
export function writeFiles(site: HaproxySite, book: RouteBook): Promise<Outcome<'written'>> {
  return writing(site, async () => {
    const served = servedIn(book);
    const file = fileOf(site, 'cfg');
    const contracts = book.routes.flatMap((record) => [record.served ?? [], record.staged ?? []].flat());
    const links = await writeNamed(
      site,
      contracts.map(({ contract }) => contract),
    );
    if (fileStanding(site) === 'edited') await rename(file, fileOf(site, 'edited'));
    if (served.length > 0) await writeDurably(file, sealed(render(site, served).text), 0o644);
    else await unlinkIfThere(file).then(() => syncPath(site.directory));
    if (served.length === 0) await unlinkIfThere(fileOf(site, 'lua'));
    const stem = basename(fileOf(site, ''));
    for (const name of await namesIn(site.directory)) {
      const isLink = name.startsWith(stem) && /^[0-9a-f]{16}\.pem(?:\.key)?$/.test(name.slice(stem.length));
      if (isLink && !links.has(join(site.directory, name))) await unlinkIfThere(join(site.directory, name));
    }
  });
}

/** Lets HAProxy's own program judge what the book would serve. It reads only `*.cfg`, so it never loads the draft. */
export async function validate(site: HaproxySite, book: RouteBook): Promise<Outcome<'written'>> {
  const served = servedIn(book);
  const draft = fileOf(site, 'draft');
  const written = await writing(site, async () => {
    await writeNamed(
      site,
      served.map(({ contract }) => contract),
    );
    await writeFile(draft, render(site, served).text);
  });
  if (!written.ok) return written;
  const { failure, said } = await runProgram(site, '-c', '-f', draft);
  await unlinkIfThere(draft);
  if (failure === null) return written;
  const alerts = said.split('\n').filter((line) => line.startsWith('[ALERT]'));
  return refused(
    refusal('haproxy-configuration-invalid', `HAProxy refuses the routes: ${alerts.join(' ') || failure}`),
  );
}

export const runProgram = (
  site: Pick<HaproxySite, 'program'>,
  ...words: string[]
): Promise<{ failure: string | null; said: string }> =>
  new Promise((resolve) => {
    execFile(site.program, words, { env: { LC_ALL: 'C' }, timeout: PROGRAM_MS }, (error, out, err) =>
      resolve({ failure: error?.message ?? null, said: out + err }),
    );
  });

/** The script, and links to the certificates: no key is copied. Answers the links. */
async function writeNamed(
  site: HaproxySite,
  contracts: readonly RouteContract[],
): Promise<ReadonlyMap<string, string>> {
  const script = fileOf(site, 'lua');
  if (readOwnIfThere(script) !== holdScript(site)) await writeDurably(script, holdScript(site), 0o644);
  const links = new Map<string, string>();
  for (const pair of contracts.flatMap(({ tls }) => tls?.certificates ?? [])) {
    links.set(linkOf(site, pair), pair.certificate).set(`${linkOf(site, pair)}.key`, pair.key);
  }
  for (const [link, to] of links) if (lstatSync(link, { throwIfNoEntry: false }) === undefined) await symlink(to, link);
  return links;
}

const writing = ({ directory }: HaproxySite, write: () => Promise<void>): Promise<Outcome<'written'>> =>
  write().then(
    () => ok('written'),
    (error) => refused(refusal('haproxy-files-not-written', `${directory} cannot be written: ${messageOf(error)}.`)),
  );
