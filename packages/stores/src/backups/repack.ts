// Writes a backup anew as one file, without unpacking it. Only the archiver runs this.
import { dirname } from 'node:path';
import type { StateContract } from '@idunn/config';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { holesIn } from '../copy/sparse.ts';
import { metadataIn, paxOf } from '../exact/headers.ts';
import { editedWarnings } from '../exact/links/edited.ts';
import { type BackupManifest, ContentDigest, withWarnings } from './manifest.ts';
import { NOWHERE, readArchive, readManifest } from './read-archive.ts';
import { whyNoRoom, whyUnfit } from './unpack.ts';
import { isMisplaced, isPrivileged, withoutPrivileges } from './untrusted.ts';
import { tarHeaderOf, writeEntries } from './write-archive.ts';

/** The clock of the machine that took the backup may be ahead by this much. */
const CLOCK_SKEW_MS = 300_000;
const PRIVILEGES_LOST = 'The upload removed the setuid and setgid bits and the capabilities of its files';

export interface UploadFacts extends Pick<BackupManifest, 'fleet' | 'target' | 'actor'> {
  readonly state: StateContract;
  readonly nowMs: number;
}

export interface RepackOrders {
  readonly from: string;
  /** The empty file into which the new backup is written. */
  readonly file: string;
  /** Set if `from` is not trusted. The new file then belongs to this service. */
  readonly upload?: UploadFacts;
}

/** Writes a backup anew as one file. It reads `from` twice, because the manifest with the digest comes first. */
export async function repack(orders: RepackOrders): Promise<Outcome<BackupManifest>> {
  const { from, file, upload } = orders;
  const manifest = await newManifest(orders).catch((error: unknown) => {
    const reason = `The file is not an intact backup: ${messageOf(error)}.`;
    const remedy = 'Choose a .tar.gz file that Idunn made. To load a database’s own dump, run idunn restore --from.';
    return refused(refusal('backup-damaged', reason, upload === undefined ? {} : { remedy }));
  });
  if (!manifest.ok) return manifest;
  await writeEntries(file, manifest.value, async (add) => {
    await readArchive(from, {
      ...NOWHERE,
      isExact: true,
      async entry(entry, details, chunks) {
        const metadata = upload === undefined ? metadataIn(details) : withoutPrivileges(entry, metadataIn(details));
        const header = tarHeaderOf({ entry, details: { ...details, ...metadata }, pax: paxOf(metadata) });
        if (entry.size > 0) return add(header, chunks);
        await NOWHERE.entry(entry, details, chunks);
        return add(header);
      },
    });
  });
  return manifest;
}

async function newManifest({ from, upload }: RepackOrders): Promise<Outcome<BackupManifest>> {
  const given = await readManifest(from);
  const why = upload && (whyNotTaken(given, upload) ?? whyNoRoom(given, dirname(from)));
  if (why) return refused(why);
  const content = new ContentDigest();
  const flaws = new Set(given.flaws);
  const edited: string[] = [];
  let holeBytes = 0;
  await readArchive(from, {
    ...NOWHERE,
    isExact: true,
    async entry(entry, details, chunks) {
      if (upload && isMisplaced(entry, upload.state)) throw new Error(`${entry.path} must not be a ${entry.type}`);
      if (upload && isPrivileged(entry, metadataIn(details))) flaws.add(PRIVILEGES_LOST);
      if (details.linked?.isEdited === true) edited.push(entry.path);
      content.begin(entry);
      for await (const chunk of chunks) {
        content.take(chunk);
        if (details.isSparse) holeBytes += holesIn(chunk);
      }
    },
  });
  const manifest = withWarnings({ ...given, ...content.end(), holeBytes, flaws: [...flaws] }, editedWarnings(edited));
  // The new file must not pass for the snapshot of a transaction.
  delete manifest.project?.unpackedDigest;
  delete manifest.linked;
  if (upload === undefined) return ok(manifest);
  const { fleet, target, actor } = upload;
  return ok<BackupManifest>({ ...manifest, fleet, target, actor, kind: 'manual', reason: 'uploaded' });
}

function whyNotTaken(given: BackupManifest, { state, target, nowMs }: UploadFacts): Refusal | null {
  if (given.stateId !== state.stateId) {
    const remedy = `Choose a backup of ${target}. To copy another service’s data, run idunn restore --from-service.`;
    return refusal('backup-foreign', `The file is a backup of another service, ${given.target}.`, { remedy });
  }
  // Such a backup would count as the newest until that time.
  if (Date.parse(given.takenAt) > nowMs + CLOCK_SKEW_MS) {
    const remedy = 'Correct the clock of this server, or of the one that took the backup.';
    return refusal('backup-not-accepted', `The backup is dated ${given.takenAt}, in the future.`, { remedy });
  }
  return whyUnfit(given, state, undefined);
}
