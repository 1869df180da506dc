import type { Digest, Outcome } from '@idunn/kernel';
import type { OciDescriptor } from '../package/manifest.ts';

/** A blob on its way. `at` hears how many of its bytes have arrived, and how many have just crossed the network. */
export interface BlobTransfer {
  readonly blob: OciDescriptor;
  readonly file: string;
  readonly at: (arrivedBytes: number, movedBytes: number) => void;
}

/** One repository of an OCI registry. Every call can be repeated, and a repeated transfer resumes. */
export interface RegistryPort {
  /** By tag or digest. Bytes that lack the digest that was asked for are refused. */
  manifest(reference: string): Promise<Outcome<Uint8Array>>;
  /** The manifests that the registry lists as referring to `subject`. */
  referrers(subject: Digest): Promise<Outcome<readonly Digest[]>>;
  /** `file` comes to exist only with the blob's digest. */
  download(transfer: BlobTransfer): Promise<Outcome<void>>;
  upload(transfer: BlobTransfer): Promise<Outcome<void>>;
  /** A manifest with a `subject` is listed among that one's referrers afterwards. */
  putManifest(reference: string, bytes: Uint8Array): Promise<Outcome<void>>;
}

export type OpenRegistry = (repository: string, access: 'pull' | 'push', signal: AbortSignal) => Promise<RegistryPort>;
