import { chmod, chown, open, readFile, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Outcome, ok, refusal, refused, syncToDisk } from '@idunn/kernel';
import { type FleetDocument, parseFleet } from '@idunn/release';

export interface FleetFileChange {
  readonly file: string;
  readonly fleet: FleetDocument['fleet'];
  /** Replaces the file atomically, keeping its owner and mode. A symlink to it stays a symlink. */
  write(): Promise<Outcome<'written'>>;
}

/** Applies `change` to the text of fleet.toml and validates the result, without writing it yet. */
export async function changeFleetFile(
  directory: string,
  change: (text: string) => string,
): Promise<Outcome<FleetFileChange>> {
  const file = join(directory, 'fleet.toml');
  const before = await readFile(file, 'utf8');
  const after = change(before);
  const parsed = parseFleet(after, file);
  if (!parsed.ok) return parsed;
  return ok({
    file,
    fleet: parsed.value.fleet,
    write: async () => (after === before ? ok('written') : put(file, after)),
  });
}

async function put(link: string, text: string): Promise<Outcome<'written'>> {
  const file = await realpath(link);
  const next = join(dirname(file), '.fleet.toml.next');
  try {
    const { mode, uid, gid } = await stat(file);
    await rm(next, { force: true });
    {
      await using handle = await open(next, 'wx', 0o600);
      await handle.writeFile(text);
      await handle.sync();
    }
    // Only root can change the owner. For any other user, the file already belongs to that user or to root.
    await chown(next, uid, gid).catch(() => undefined);
    await chmod(next, mode & 0o777);
    await rename(next, file);
    await syncToDisk(dirname(file));
    return ok('written');
  } catch (error) {
    const remedy = 'Give it the text above yourself, and run the command again.';
    return refused(
      refusal('files-unusable', `${file} cannot be replaced: ${String(error)}`, { remedy, detail: { text } }),
    );
  }
}
