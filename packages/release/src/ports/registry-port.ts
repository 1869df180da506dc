import type { Digest, Outcome } from '@idunn/kernel';
import type { OciDescriptor } from '../package/manifest.ts';

/**
 * A blob transfer. `at` is called with the total bytes that have arrived, and the bytes just transferred over the
 * network.
 */
export interface BlobTransfer {
  readonly blob: OciDescriptor;
  readonly file: string;
  readonly at: (arrivedBytes: number, movedBytes: number) => void;
}

/** One repository of an OCI registry. Every call can be repeated, and a repeated transfer resumes. */
export interface RegistryPort {
  /** Fetches a manifest by tag or digest. Bytes that do not match the requested digest are refused. */
  manifest(reference: string): Promise<Outcome<Uint8Array>>;
  /** The manifests that the registry lists as referring to `subject`. */
  referrers(subject: Digest): Promise<Outcome<readonly Digest[]>>;
  /** `file` is created only if its content matches the blob's digest. */
  download(transfer: BlobTransfer): Promise<Outcome<void>>;
  upload(transfer: BlobTransfer): Promise<Outcome<void>>;
  /** A manifest with a `subject` is then listed among that subject's referrers. */
  putManifest(reference: string, bytes: Uint8Array): Promise<Outcome<void>>;
  /** Whether the repository has a blob. If not, the registry is first asked to mount it from the repository `from`. */
  holds?(blob: Digest, from?: string): Promise<Outcome<boolean>>;
  /** Begins an upload and cancels it, which shows that the login may push. */
  tryPush?(): Promise<Outcome<void>>;
}

export type OpenRegistry = (repository: string, access: 'pull' | 'push', signal: AbortSignal) => Promise<RegistryPort>;
