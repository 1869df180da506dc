// The user's folder as Compose sees it: its files, and which of them the commit lacks.
import { lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync, type Stats, statSync } from 'node:fs';
import { join, posix, relative } from 'node:path';
import type { DeepReadonly, ProjectInputs } from '@idunn/client';
import type { FoundProjectFiles, ProjectReading, ProjectVariables } from '@idunn/init';
import { pathBelow } from '../folder/find.ts';
import type { SeenInputs } from './input.ts';

const TEXT_LIMIT_BYTES = 1_048_576;
/** As in Linux. */
const LINK_LIMIT = 40;

/** All that the lists of inputs are made from. */
export interface FolderComparison {
  readonly target: string;
  readonly folder: WorkFolder;
  readonly project: FoundProjectFiles;
  readonly reading: ProjectReading;
  /** The variables of the project's `.env`, whether Git tracks it or not. */
  readonly dotEnv: ProjectVariables;
  readonly server: DeepReadonly<ProjectInputs>;
  readonly seen: SeenInputs;
  /** At a first `up`, no container has written a file on the server yet. */
  readonly isFirst: boolean;
  readonly fingerprint: (value: string | Buffer) => string;
  /** A path as the user would type it in the current directory. */
  readonly typed: (path: string) => string;
}

function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}

export class WorkFolder {
  readonly top: string;
  /** Without Git, `sendFolder` sends or names all but the env files and the secrets. */
  readonly isPlain: boolean;
  readonly #home: string;
  readonly #tracked: ReadonlySet<string>;
  readonly #directories = new Set<string>(['.']);

  /** `tracked` includes the files of submodules. It is `null` for a folder without Git. */
  constructor(top: string, tracked: readonly string[] | null, home: string) {
    this.#home = home;
    this.top = realpathSync(top);
    this.isPlain = tracked === null;
    this.#tracked = new Set(tracked);
    for (const path of this.#tracked)
      for (let at = posix.dirname(path); !this.#directories.has(at); at = posix.dirname(at)) this.#directories.add(at);
  }

  /** Whether the commit has this file, or a file in this directory. It must also have each link on the way there. */
  tracks(path: string): boolean {
    const reached = this.inCommit(path);
    return this.#tracked.has(reached) || this.#directories.has(reached);
  }

  /** Where a path leads once the links that Git tracks are followed. */
  inCommit(path: string, linksLeft = LINK_LIMIT): string {
    const names = linksLeft === 0 ? [] : path.split('/');
    for (let length = 1; length <= names.length; length++) {
      const head = names.slice(0, length).join('/');
      const link = this.#tracked.has(head) ? orNull(() => readlinkSync(join(this.top, head))) : null;
      if (link === null) continue;
      const from = posix.isAbsolute(link) ? '/' : posix.dirname(head);
      return this.inCommit(posix.join(from, link.replaceAll('\\', '/'), ...names.slice(length), '.'), linksLeft - 1);
    }
    return path;
  }

  /** Rewrites a path that begins with `~`, so that it is relative to the folder. */
  fromHome(path: string): string {
    return path.startsWith('~') ? relative(this.top, join(this.#home, path.slice(1))) : path;
  }

  /** Follows links, also out of the folder. */
  status(path: string): Stats | null {
    return orNull(() => statSync(join(this.top, path)));
  }

  /** `null` for a path that leads out of the folder or into `.git`, so that a stranger's file reaches neither (I11). */
  bytes(path: string, limit = TEXT_LIMIT_BYTES): Buffer | null {
    const [real, status] = [this.#realPath(path), this.status(path)];
    if (real === null || real.split('/').includes('.git') || !status?.isFile() || status.size > limit) return null;
    return orNull(() => readFileSync(join(this.top, real)));
  }

  text(path: string): string | undefined {
    return this.bytes(path)
      ?.toString()
      .replace(/^\uFEFF/, '')
      .replaceAll('\r\n', '\n');
  }

  /** The topmost paths at or below `root` that Git lacks. */
  *untrackedAt(root: string): Generator<string> {
    if (!this.tracks(root) && this.status(root) !== null) yield root;
    else yield* this.#untrackedIn(root);
  }

  /** The files at or below a path. A link counts as a file, and so does a directory that the user cannot read. */
  *filesAt(path: string, skips: (path: string) => boolean, status = this.status(path)): Generator<string> {
    if (status === null || skips(path)) return;
    const names = status.isDirectory() ? orNull(() => readdirSync(join(this.top, path)).toSorted()) : null;
    if (names === null && (status.isFile() || status.isDirectory() || status.isSymbolicLink())) yield path;
    for (const inner of (names ?? []).map((name) => posix.join(path, name)))
      yield* this.filesAt(
        inner,
        skips,
        orNull(() => lstatSync(join(this.top, inner))),
      );
  }

  *#untrackedIn(directory: string): Generator<string> {
    if (!this.#directories.has(directory)) return;
    for (const name of orNull(() => readdirSync(join(this.top, directory)).toSorted()) ?? []) {
      const path = posix.join(directory, name);
      if (this.#directories.has(path)) yield* this.#untrackedIn(path);
      else if (name !== '.git' && !this.#tracked.has(path)) yield path;
    }
  }

  #realPath(path: string): string | null {
    const real = orNull(() => realpathSync(join(this.top, path)));
    const inside = real === null ? null : pathBelow(this.top, real);
    return inside === '' ? '.' : inside;
  }
}
