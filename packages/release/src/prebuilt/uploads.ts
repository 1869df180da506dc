import { createHash } from 'node:crypto';
import { lstat, mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type AnyPlan, type Binding, HOUR_MS, whyNotAdmitted } from '@idunn/config';
import { type Clock, type Digest, type Ids, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { absentAsNull, namesIfDirectory, removeTree, syncPath } from '../adapters/files.ts';
import { orDiskRefusal } from '../service/work.ts';

/** How long an unused upload is kept. Its deployment may be queued behind a freeze. Sealing deletes the upload. */
const KEPT_MS = 7 * 24 * HOUR_MS;
/** A partial upload that nobody has written to for this long was left by a crash. */
const PARTIAL_KEPT_MS = HOUR_MS;
/** Per target, the newest uploads are kept, up to this many files and this multiple of its `max_bytes`. */
const KEPT = { files: 64, times: 4 };

export const uploadsDirectory = (cache: string, target = '.'): string => join(cache, 'prebuilt', target);

export const uploadedFile = (cache: string, target: string, sha256: Digest): string =>
  join(uploadsDirectory(cache, target), sha256.slice('sha256:'.length));

export interface UploadedArtifact {
  readonly sha256: Digest;
  readonly bytes: number;
}

export interface ArtifactUpload {
  readonly binding: Binding;
  readonly content: AsyncIterable<Buffer>;
  /** The size that the sender announced, so that it can be refused early; 0 if unknown. */
  readonly announcedBytes: number;
}

interface UploadDeps {
  readonly cache: string;
  readonly clock: Clock;
  readonly ids: Ids;
}

/** Stores an upload, if the binding admits it. */
export async function keepUpload(
  deps: UploadDeps,
  { binding, content, announcedBytes }: ArtifactUpload,
): Promise<Outcome<UploadedArtifact>> {
  const { target, prebuilt } = binding;
  const barred = whyNotAdmitted(binding, [{ url: null }]);
  if (barred !== null) return refused(barred);
  return storeUpload(deps, { target, content, limitBytes: prebuilt?.max_bytes ?? 0 }, announcedBytes);
}

/** Stores an upload under its digest, durably, so that the deployment that names it survives a crash (I6). */
export async function storeUpload(
  { cache, clock, ids }: UploadDeps,
  { target, content, limitBytes }: { target: string; content: AsyncIterable<Uint8Array>; limitBytes: number },
  announcedBytes = 0,
): Promise<Outcome<UploadedArtifact>> {
  const tooLarge = refusal('prebuilt-too-large', `The upload for ${target} is larger than ${limitBytes} bytes.`);
  if (announcedBytes > limitBytes) return refused(tooLarge);
  const directory = uploadsDirectory(cache, target);
  const partial = join(directory, `.${ids.fresh('partial')}`);
  return orDiskRefusal(`Keeping the upload for ${target}`, async () => {
    await mkdir(directory, { recursive: true, mode: 0o700 });
    try {
      await using file = await open(partial, 'wx', 0o400);
      const hash = createHash('sha256');
      let bytes = 0;
      for await (const chunk of content) {
        bytes += chunk.length;
        if (bytes > limitBytes) return refused(tooLarge);
        hash.update(chunk);
        await file.writeFile(chunk);
      }
      await file.sync();
      const sha256: Digest = `sha256:${hash.digest('hex')}`;
      await rename(partial, uploadedFile(cache, target, sha256));
      for (const path of [directory, dirname(directory), cache]) await syncPath(path);
      await sweep(directory, clock.wallMs(), KEPT.times * limitBytes);
      return ok({ sha256, bytes });
    } finally {
      await rm(partial, { force: true });
    }
  });
}

/** Deletes the uploads that a plan names. */
export async function forgetUploads(cache: string, { target, prebuilt }: AnyPlan): Promise<void> {
  for (const { sha256 } of prebuilt?.artifacts ?? []) await rm(uploadedFile(cache, target, sha256), { force: true });
}

/** Deletes every target's uploads that no deployment used. */
export async function sweepUploads(cache: string, nowMs: number): Promise<void> {
  for (const target of await namesIfDirectory(uploadsDirectory(cache))) {
    await sweep(uploadsDirectory(cache, target), nowMs, Infinity);
  }
}

async function sweep(directory: string, nowMs: number, limitBytes: number): Promise<void> {
  const whole: { readonly path: string; readonly size: number; readonly mtimeMs: number }[] = [];
  for (const name of await namesIfDirectory(directory)) {
    const path = join(directory, name);
    const found = await lstat(path).catch(absentAsNull);
    if (found === null) continue;
    const isPartial = name.startsWith('.');
    if (nowMs - found.mtimeMs > (isPartial ? PARTIAL_KEPT_MS : KEPT_MS)) await removeTree(path);
    else if (!isPartial) whole.push({ path, size: found.size, mtimeMs: found.mtimeMs });
  }
  let bytes = 0;
  for (const [index, { path, size }] of whole.toSorted((left, right) => right.mtimeMs - left.mtimeMs).entries()) {
    bytes += size;
    if (index >= KEPT.files || bytes > limitBytes) await rm(path, { force: true });
  }
}
