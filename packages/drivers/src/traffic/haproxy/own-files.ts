import { lstatSync } from 'node:fs';
import { rename, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { syncPath, writeDurably } from '@idunn/release';
import type { Snapshot } from '@idunn/router';
import { messageOf } from '../../system/errors.ts';
import { namesIn, readOwnIfThere, unlinkIfThere } from '../../system/files.ts';
import { isAsWritten, withHeading } from '../proxies/heading.ts';
import { runProxy } from '../proxies/program.ts';
import { type RouteBook, servedIn } from '../proxies/records.ts';
import { fileOf, type HaproxySite, linkOf } from './names.ts';
import { holdScript, render } from './render.ts';

export function fileStanding(site: HaproxySite): 'own' | 'edited' | 'missing' {
  try {
    const text = readOwnIfThere(fileOf(site, 'cfg'));
    if (text === null) return 'missing';
    return isAsWritten(text) ? 'own' : 'edited';
  } catch {
    return 'edited';
  }
}

/** Makes the directory say what the book serves. What the file names is there before it, and goes after it. */
export function writeFiles(site: HaproxySite, book: RouteBook): Promise<Outcome<'written'>> {
  return writing(site, async () => {
    const served = servedIn(book);
    const file = fileOf(site, 'cfg');
    const named = book.routes.flatMap((record) => [record.served ?? [], record.staged ?? []].flat());
    const links = await writeNamed(site, named);
    if (fileStanding(site) === 'edited') await rename(file, fileOf(site, 'edited'));
    if (served.length > 0) await writeDurably(file, withHeading(render(site, served).text), 0o644);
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
    await writeNamed(site, served);
    await writeFile(draft, render(site, served).text);
  });
  if (!written.ok) return written;
  const checked = await runProxy(site, '-c', '-f', draft);
  await unlinkIfThere(draft);
  if (checked.ok) return written;
  const alerts = checked.said.replace(/^.*?\[ALERT\]/, '[ALERT]');
  return refused(refusal('haproxy-configuration-invalid', `HAProxy refuses the routes: ${alerts}`));
}

/** The script, and links to the certificates: no key is copied. Answers the links. */
async function writeNamed(site: HaproxySite, snapshots: readonly Snapshot[]): Promise<ReadonlyMap<string, string>> {
  const script = fileOf(site, 'lua');
  if (readOwnIfThere(script) !== holdScript(site)) await writeDurably(script, holdScript(site), 0o644);
  const links = new Map<string, string>();
  for (const pair of snapshots.flatMap(({ contract }) => contract.tls?.certificates ?? [])) {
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
