import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { PUSHED_ORIGIN } from '@idunn/config';
import { digestJson, type Outcome, ok } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { namesIn, placePrivate, readIfThere, unlinkIfThere } from '@idunn/system/files';
import { makeCache } from './cache.ts';
import { formatOf, type Repository } from './objects.ts';
import { unreachable, withdrawn } from './origin.ts';
import type { Git, GitAnswer } from './process.ts';
import type { PushIndex, PushStore } from './push-store.ts';

/** The object cache of a target's pushed commits. The reader makes it from their packs, and it can be thrown away. */
export class PushedCache {
  readonly repository: Repository;
  readonly #store: PushStore;
  /** A marker file that identifies the exact set of packs in the cache. Absent while the cache is being changed. */
  readonly #mark: string;
  constructor(git: Git, place: string, store: PushStore, signal: AbortSignal) {
    this.repository = { git, directory: join(place, 'objects.git'), signal };
    this.#store = store;
    this.#mark = join(place, 'holds');
  }

  /**
   * Makes the cache contain exactly these packs. `commit` is any commit of the repository, and gives the object format.
   */
  async hold(packs: PushIndex['packs'], commit: string): Promise<Outcome<'held'>> {
    const { git, directory, signal } = this.repository;
    const isMarked = (await readIfThere(this.#mark)) === (await this.#markOf(packs));
    if (isMarked && packs.length > 0 && existsSync(join(directory, 'HEAD'))) return ok('held');
    await this.unmark();
    await removeTree(directory);
    await makeCache(directory, git.reader.account);
    const format = `--object-format=${formatOf(commit)}`;
    const words = ['init', '--bare', '--quiet', '--template=', format, '--end-of-options', directory];
    const made = await git.run({ directory: null, words, signal }, 256);
    if (made.exit !== 0) return unreachable(PUSHED_ORIGIN, made.stderr, signal);
    for (const pack of packs) {
      if (!existsSync(join(this.#store.directory, pack))) return this.#store.damaged(`${pack} is missing`);
      const { exit, stderr } = await this.add(pack);
      if (signal.aborted) return withdrawn(PUSHED_ORIGIN);
      // A failure to write the cache does not mean that the packs are damaged.
      if (exit === null || /No space left|quota exceeded/.test(stderr))
        return unreachable(PUSHED_ORIGIN, stderr, signal);
      if (exit !== 0) return this.#store.damaged(stderr.split('\n')[0] ?? pack);
    }
    await this.mark(packs);
    return ok('held');
  }

  /** Indexes the pack as the reader. Git names each object by the digest of its bytes. */
  add(pack: string): Promise<GitAnswer> {
    const { git, directory, signal } = this.repository;
    const input = fileChunks(join(this.#store.directory, pack));
    return git.run({ directory, words: ['index-pack', '--stdin', '--fix-thin'], input, signal }, 1_024);
  }

  /**
   * Runs `git rev-list` over everything that `commits` need beyond the `whole` commits. `--objects` includes trees and
   * files.
   */
  walk(commits: readonly string[], whole: readonly string[], ...options: readonly string[]): Promise<GitAnswer> {
    const { git, directory, signal } = this.repository;
    const input = [...commits.map((id) => `${id}\n`), ...whole.map((id) => `^${id}\n`)];
    return git.run({ directory, words: ['rev-list', ...options, '--stdin'], input, signal }, 1_048_576);
  }

  async mark(packs: PushIndex['packs']): Promise<void> {
    await placePrivate(this.#mark, await this.#markOf(packs));
  }

  /** Includes the pack directory's file names, because age-based cache cleaners delete individual files. */
  async #markOf(packs: PushIndex['packs']): Promise<string> {
    return digestJson([packs, (await namesIn(join(this.repository.directory, 'objects/pack'))).toSorted()]);
  }

  unmark(): Promise<void> {
    return unlinkIfThere(this.#mark);
  }
}
