// Turns a `dump.rdb` into the state of a Redis or Valkey that Idunn runs. A temporary server of the same version loads
// it first, because only that shows whether the live one would start.
import { createHash } from 'node:crypto';
import { open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { VerifiedBackup } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { messageOf, type Outcome, ok, parseServer, refusal, refused, SERVERS, type Timers } from '@idunn/kernel';
import { makeDirectory } from '@idunn/system/files';
import type { SnapshotImport } from '../backups/staging.ts';
import { stateOf } from '../backups/stores.ts';
import { type DumpBytes, layersOf } from '../server/packings.ts';
import { keptTemplate, type ServerPlaces } from '../server/temporary.ts';
import { loadDump } from './load.ts';
import { saveSnapshot } from './snapshot.ts';

/**
 * An import needs room for the unpacked dump, the temporary server's snapshot, Idunn's copy of that, and the backup of
 * the old data.
 */
const DISK_FACTOR = 4;

export const redisImport =
  (places: ServerPlaces, timers: Timers): SnapshotImport =>
  async (file, plan) => {
    // A file that cannot be read is explained when it is verified as a backup.
    const dump = await openDump(file).catch(() => null);
    return dump && ((to, signal) => importDump({ places, timers, signal }, { file, dump, plan, to }));
  };

async function openDump(file: string): Promise<(() => DumpBytes) | null> {
  if (!(await stat(file)).isFile()) return null;
  for await (const layer of layersOf(file)) if (/^(?:REDIS\d{4}|VALKEY\d{3})/.test(layer.head)) return layer.open;
  return null;
}

function isSnapshotServer(server: string | undefined): boolean {
  const named = parseServer(server);
  return named !== null && SERVERS[named.kind].store === null;
}

async function importDump(
  { places, timers, signal }: Readonly<{ places: ServerPlaces; timers: Timers; signal: AbortSignal }>,
  { file, dump, plan, to }: Readonly<{ file: string; dump: () => DumpBytes; plan: Plan; to: string }>,
): Promise<Outcome<VerifiedBackup>> {
  const [tool] = plan.tools ?? [];
  if (tool === undefined || !isSnapshotServer(plan.source.ref)) return notThisService(file, plan);
  const program = join(tool.directory, 'bin', `${tool.name}-server`);
  await using undo = new AsyncDisposableStack();
  try {
    const place = await places.place(undo, (root) =>
      keptTemplate(root, tool.name, program, (_, data) => makeDirectory(data)),
    );
    const digest = await unpack(dump(), join(place.data, 'dump.rdb'), (await places.freeBytes()) / DISK_FACTOR, signal);
    if (digest === null)
      return refused(
        refusal('backup-no-space', `${file} needs ${DISK_FACTOR} times its unpacked size free on the disk.`),
      );
    const socket = await loadDump({ file, plan, program, ...place }, { undo, timers, signal });
    if (!socket.ok) return socket;
    const state = stateOf(plan);
    await saveSnapshot({ path: socket.value, signal }, '', state, to);
    return ok({ digest, takenAt: (await stat(file)).mtime.toISOString(), stateSchema: state.schema, epoch: 0 });
  } catch (error) {
    return refused(refusal('backup-unreadable', `${file} could not be loaded: ${messageOf(error)}.`));
  }
}

/** Writes a dump's bytes to a file. Returns their digest, or `null` if there are too many. */
async function unpack(bytes: DumpBytes, to: string, limitBytes: number, signal: AbortSignal): Promise<string | null> {
  await using file = await open(to, 'wx');
  // The directory is private to the temporary server's user.
  await file.chmod(0o644);
  const hash = createHash('sha256');
  let leftBytes = limitBytes;
  for await (const chunk of bytes) {
    signal.throwIfAborted();
    leftBytes -= chunk.length;
    if (leftBytes < 0) return null;
    hash.update(chunk);
    await file.appendFile(chunk);
  }
  return `sha256:${hash.digest('hex')}`;
}

function notThisService(file: string, { target, launch, graph }: Plan): Outcome<never> {
  const link = launch.links?.find(({ server }) => isSnapshotServer(server));
  const server = graph?.dependencies.find(({ capability }) => capability === link?.name)?.provider;
  const remedy = server
    ? `Run idunn restore ${server} --from FILE.`
    : `Restore it into a server of idunn add redis, such as: idunn restore ${target}-redis --from FILE.`;
  return refused(
    refusal('backup-not-accepted', `${file} is a dump of Redis, and ${target} is no such server.`, { remedy }),
  );
}
