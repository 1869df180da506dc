import { lstatSync } from 'node:fs';
import { rename, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { syncPath, writeDurably } from '@idunn/release';
import type { Snapshot } from '@idunn/router';
import { namesIn, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { isAsWritten, withHeading } from '../proxies/heading.ts';
import { runProxy } from '../proxies/program.ts';
import { type ProxyRoutes, servedIn } from '../proxies/records.ts';
import { fileOf, type HaproxyContext, linkOf } from './names.ts';
import { holdScript, render } from './render.ts';

export function fileStanding(context: HaproxyContext): 'own' | 'edited' | 'missing' {
  try {
    const text = readOwnIfThere(fileOf(context, 'cfg'));
    if (text === null) return 'missing';
    return isAsWritten(text) ? 'own' : 'edited';
  } catch {
    return 'edited';
  }
}

/**
 * Writes the files for the recorded routes. Files that the configuration refers to are created before it, and deleted
 * after it.
 */
export function writeFiles(context: HaproxyContext, table: ProxyRoutes): Promise<Outcome<'written'>> {
  return writing(context, async () => {
    const served = servedIn(table);
    const file = fileOf(context, 'cfg');
    const named = table.routes.flatMap((record) => [record.served ?? [], record.staged ?? []].flat());
    const links = await writeNamed(context, named);
    if (fileStanding(context) === 'edited') await rename(file, fileOf(context, 'edited'));
    if (served.length > 0) await writeDurably(file, withHeading(render(context, served).text), 0o644);
    else await unlinkIfThere(file).then(() => syncPath(context.directory));
    if (served.length === 0) await unlinkIfThere(fileOf(context, 'lua'));
    const stem = basename(fileOf(context, ''));
    for (const name of await namesIn(context.directory)) {
      const isLink = name.startsWith(stem) && /^[0-9a-f]{16}\.pem(?:\.key)?$/.test(name.slice(stem.length));
      if (isLink && !links.has(join(context.directory, name))) await unlinkIfThere(join(context.directory, name));
    }
  });
}

/**
 * Validates the routes' configuration with HAProxy itself. HAProxy reads only `*.cfg`, so it never loads the temporary
 * file.
 */
export async function validate(context: HaproxyContext, table: ProxyRoutes): Promise<Outcome<'written'>> {
  const served = servedIn(table);
  const draft = fileOf(context, 'draft');
  const written = await writing(context, async () => {
    await writeNamed(context, served);
    await writeFile(draft, render(context, served).text);
  });
  if (!written.ok) return written;
  const checked = await runProxy(context, '-c', '-f', draft);
  await unlinkIfThere(draft);
  if (checked.ok) return written;
  const alerts = checked.said.replace(/^.*?\[ALERT\]/, '[ALERT]');
  return refused(refusal('haproxy-configuration-invalid', `HAProxy refuses the routes: ${alerts}`));
}

/** Writes the Lua script and symlinks to the certificates, so that no key is copied. Returns the symlinks. */
async function writeNamed(
  context: HaproxyContext,
  snapshots: readonly Snapshot[],
): Promise<ReadonlyMap<string, string>> {
  const script = fileOf(context, 'lua');
  if (readOwnIfThere(script) !== holdScript(context)) await writeDurably(script, holdScript(context), 0o644);
  const links = new Map<string, string>();
  for (const pair of snapshots.flatMap(({ contract }) => contract.tls?.certificates ?? [])) {
    links.set(linkOf(context, pair), pair.certificate).set(`${linkOf(context, pair)}.key`, pair.key);
  }
  for (const [link, to] of links) if (lstatSync(link, { throwIfNoEntry: false }) === undefined) await symlink(to, link);
  return links;
}

const writing = ({ directory }: HaproxyContext, write: () => Promise<void>): Promise<Outcome<'written'>> =>
  write().then(
    () => ok('written'),
    (error) => refused(refusal('haproxy-files-not-written', `${directory} cannot be written: ${messageOf(error)}.`)),
  );
