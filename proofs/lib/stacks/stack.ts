import type { ImageOptions } from '../../../tests/e2e/lib/podman.ts';
import type { Records, Workspace } from '../real-apps/app.ts';

/** What a stack's owner has at hand. */
export interface Owner {
  /** Runs the command, and throws unless it ends with `exit`. */
  readonly idunn: (words: readonly string[], exit?: number) => Promise<string>;
  /** An empty Git repository. */
  readonly workspace: Workspace;
  /** The host and port of the registry that has the stack's images. */
  readonly registry: string;
  /** Where clients are to reach the app. */
  readonly port: number;
  readonly url: string;
  readonly engine: 'podman' | 'docker';
}

/** One stack of the proof `stacks`. Its service is named `app`. */
export interface Stack {
  /** Why this machine cannot make its images. */
  readonly skip?: string | false;
  /** By `PATH:TAG`. `scratch` is an empty directory. */
  images(scratch: Workspace): Promise<Readonly<Record<string, ImageOptions>>>;
  /** Takes it from nothing to live. */
  deploy(owner: Owner): Promise<void>;
  upgrade(owner: Owner): Promise<void>;
  /** 1 for the first version, 2 for the upgraded one. */
  version(url: string): Promise<number>;
  /** With a queue, `read` waits until that is empty, and answers the jobs that are done. */
  readonly records: Records;
  /** How many jobs wait. */
  queued?(url: string): Promise<number>;
}

/** The first `up` of a ready-made image that starts as root. Docker cannot map the root of one container. */
export const firstUp = (engine: Owner['engine']): string[] => [
  'up',
  'app',
  ...(engine === 'docker' ? ['--allow-root'] : []),
];

export const numberAt = async (url: string): Promise<number> => Number(await (await fetch(url)).text());
