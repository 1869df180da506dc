import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * How many subjects are kept per target. A retained release loses its subject only after this many newer commits have
 * been planned.
 */
const COMMITS_LIMIT = 100;
const SUBJECT_LIMIT = 200;

/** The first line of a commit's message, from the commit's bytes. */
export function subjectIn(commit: Buffer): string {
  const start = commit.indexOf('\n\n');
  const message = start === -1 ? '' : commit.toString('utf8', start, start + 4 * SUBJECT_LIMIT);
  return (message.trim().split('\n')[0] ?? '').trim().slice(0, SUBJECT_LIMIT).toWellFormed();
}

/**
 * The subject lines of planned commits, for display. They are cached outside the plans, so that they change no digest
 * and a status needs no Git. A lost or damaged file loses only its subjects.
 */
export class CommitSubjects {
  readonly #directory: string;
  /** The last result per target, because status requests repeat the same lookup. */
  readonly #asked = new Map<string, { readonly commit: string; readonly subject: string | undefined }>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** `commit` may be the first seven or more digits of an id. */
  of(target: string, commit: string): string | undefined {
    const lastLookup = this.#asked.get(target);
    if (lastLookup?.commit === commit) return lastLookup.subject;
    const subject = commit.length < 7 ? this.#read(target).get(commit) : this.find(target, commit)?.[1];
    this.#asked.set(target, { commit, subject });
    return subject;
  }

  /** The whole id that begins with these digits, and its subject. */
  find(target: string, digits: string): readonly [string, string] | undefined {
    return [...this.#read(target)].find(([id]) => id.startsWith(digits));
  }

  keep(target: string, commit: string, subject: string): void {
    const subjects = this.#read(target);
    if (subject === '' || subjects.has(commit)) return;
    this.#asked.delete(target);
    const newest = [...subjects.set(commit, subject)].slice(-COMMITS_LIMIT);
    try {
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      writeFileSync(this.#fileOf(target), JSON.stringify(newest), { mode: 0o600 });
    } catch {
      // A missing subject must not fail a deployment.
    }
  }

  forget(target: string): void {
    this.#asked.delete(target);
    rmSync(this.#fileOf(target), { force: true });
  }

  #read(target: string): Map<string, string> {
    try {
      const pairs = JSON.parse(readFileSync(this.#fileOf(target), 'utf8')) as [string, string][];
      return new Map(pairs.filter(([, subject]) => typeof subject === 'string'));
    } catch {
      return new Map();
    }
  }

  #fileOf(target: string): string {
    return join(this.#directory, `${target}.json`);
  }
}
