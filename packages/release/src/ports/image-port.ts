import type { Binding } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';

/** The images of one repository of a registry. */
export interface ImageRepository {
  /** The digest that a tag names now. For several platforms it is that of their index. */
  digestOf(tag: string): Promise<Outcome<Digest>>;
  /** The `config` of the image for this machine's platform. */
  configOf(digest: Digest): Promise<Outcome<unknown>>;
}

export interface ImagePort {
  /** With the binding's login, if that is for this registry. */
  open(binding: Binding, repository: string, signal: AbortSignal): Promise<Outcome<ImageRepository>>;
  /** The name and tag under which each digest was found, by its digits. It is a cache. */
  readonly names: {
    keep(target: string, digits: string, name: string): void;
    find(target: string, firstDigits: string): readonly [digits: string, name: string] | undefined;
  };
}
