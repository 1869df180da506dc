import { type Outcome, ok, pause, refusal, refused, type Timers } from '@idunn/kernel';
import type { BlobTransfer, ImageRepository, RegistryPort } from '@idunn/release';
import { download, holds, tryPush, upload } from './blobs.ts';
import { connect, faultOf, type RegistryAccess } from './connection.ts';
import { getManifest, listReferrers, putManifest } from './manifests.ts';
import { configOfImage, digestOfTag } from './read-image.ts';

export type { RegistryAccess } from './connection.ts';
export { apiHost, loginFor, readLogin } from './credentials.ts';
export { type ImageOrder, type PushedImage, pushImage } from './image.ts';
export type { LayerFile } from './layer.ts';
export { throughMirrors } from './mirrors.ts';

/** Delays before retries. A transfer that makes new progress restarts the list. */
const WAITS_MS = [250, 500, 1_000, 2_000];

/** A client of the OCI distribution specification 1.1, for one repository. */
export function openRegistry(access: RegistryAccess, timers: Timers): RegistryPort & ImageRepository {
  const connection = connect(access);
  const { repository, signal } = access;

  async function attempts<T>(work: () => Promise<T>, reached = () => 0): Promise<Outcome<T>> {
    for (let failures = 0; ; failures += 1) {
      const before = reached();
      try {
        return ok(await work());
      } catch (error) {
        if (signal.aborted) return refused(refusal('work-aborted', `The transfer with ${repository} was withdrawn.`));
        const { code, message } = faultOf(error, repository);
        if (reached() > before) failures = 0;
        const waitMs = WAITS_MS[failures];
        if (code !== 'registry-unreachable' || waitMs === undefined) return refused(refusal(code, message));
        await pause(timers, waitMs, signal);
      }
    }
  }

  const transfer = (way: typeof upload) => (asked: BlobTransfer) => {
    let furthest = 0;
    const at: BlobTransfer['at'] = (arrivedBytes, movedBytes) => {
      furthest = Math.max(furthest, arrivedBytes);
      asked.at(arrivedBytes, movedBytes);
    };
    return attempts(
      () => way(connection, { ...asked, at }),
      () => furthest,
    );
  };

  return {
    manifest: (reference) => attempts(() => getManifest(connection, reference)),
    digestOf: (tag) => attempts(() => digestOfTag(connection, tag)),
    configOf: (digest) => attempts(() => configOfImage(connection, digest)),
    referrers: (subject) => attempts(() => listReferrers(connection, subject)),
    putManifest: (reference, bytes) => attempts(() => putManifest(connection, reference, bytes)),
    holds: (blob, from) => attempts(() => holds(connection, blob, from)),
    tryPush: () => attempts(() => tryPush(connection)),
    download: transfer(download),
    upload: transfer(upload),
  };
}
