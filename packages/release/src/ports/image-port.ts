import type { Binding } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';

/** The images of one repository of a registry. */
export interface ImageRepository {
  /** Returns the digest that a tag names now. For a multi-platform image, this is the digest of the image index. */
  digestOf(tag: string): Promise<Outcome<Digest>>;
  /** The `config` of the image for this machine's platform. */
  configOf(digest: Digest): Promise<Outcome<unknown>>;
}

export interface ImagePort {
  /** Opens a repository. It uses the binding's login if that login is for the repository's registry. */
  open(binding: Binding, repository: string, signal: AbortSignal): Promise<Outcome<ImageRepository>>;
  /** A cache of the image name and tag under which each digest was found. The key is the digest's hex digits. */
  readonly names: {
    keep(target: string, digits: string, name: string): void;
    find(target: string, firstDigits: string): readonly [digits: string, name: string] | undefined;
  };
}
