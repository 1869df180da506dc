import type { ImageOptions } from '../../../tests/e2e/lib/podman.ts';

/** A developer's working copy of an app. */
export interface Workspace {
  readonly directory: string;
  /** Runs a program there by argv, and answers its output. Throws if it fails. */
  run(...argv: readonly [string, ...string[]]): Promise<string>;
  /** Writes a file, and the directories above it. */
  write(path: string, text: string): Promise<void>;
  /** Changes a file by its text. Throws if nothing changes. */
  edit(path: string, change: (text: string) => string): Promise<void>;
}

/** How clients store something in an app, and read it back. */
export interface Records {
  /** Stores one id. A 2xx answer acknowledges it. */
  write(url: string, id: string): Promise<Response>;
  /** Every stored id. */
  read(url: string): Promise<readonly string[]>;
}

/** One app of the proof `real-apps`. Each file in `apps/` exports one as `app`, and its file name is the target's. */
export interface RealApp {
  /** Which generator or registry it comes from, with the version. */
  readonly origin: string;
  /** Programs that must be on PATH. */
  readonly needs: readonly string[];
  /** For an app with a Dockerfile: its base images by `PATH:TAG`. It gets an engine and a registry of its own. */
  readonly images?: () => Readonly<Record<string, ImageOptions>>;
  /** The quick proof has only these. They may need nothing but npm's registry. */
  readonly quick?: true;
  /**
   * Runs the generator in an empty directory, and adds what the framework's tutorial would: a table, and routes to use
   * it. It adds nothing for the deployment. The result is committed, so ignore what a developer would ignore.
   */
  generate(workspace: Workspace): Promise<void>;
  /** Makes the second version in the same directory: with state, a change of the schema by the framework's own tool. */
  upgrade(workspace: Workspace): Promise<void>;
  /** Whether the second version answers: with a schema change, by a route that reads the new column. */
  isUpgraded(url: string): Promise<boolean>;
  /** Left out for an app without state; clients then only ask for `/`. */
  readonly records?: Records;
  /** Words that `idunn init` asked for. The proof lists them. */
  readonly initWords?: readonly string[];
  /** Lines that had to be appended to the files of `init`. Each counts against the proof. */
  readonly byHand?: { readonly recipe?: readonly string[]; readonly binding?: readonly string[] };
}

/** For an app with `POST PATH?id=ID`, whose `GET PATH` answers a JSON list of ids. */
export const recordsAt = (path: string): Records => ({
  write: (url, id) => fetch(`${url}${path}?id=${id}`, { method: 'POST' }),
  read: async (url) => (await (await fetch(`${url}${path}`)).json()) as string[],
});
