import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** For each target. Those of its retained releases are among them, unless as many commits were only planned since. */
const COMMITS_LIMIT = 100;
const SUBJECT_LIMIT = 200;

/** The first line of a commit's message, from the commit's bytes. */
export function subjectIn(commit: Buffer): string {
  const start = commit.indexOf('\n\n');
  const message = start === -1 ? '' : commit.toString('utf8', start, start + 4 * SUBJECT_LIMIT);
  return (message.trim().split('\n')[0] ?? '').trim().slice(0, SUBJECT_LIMIT).toWellFormed();
}

/**
 * The subjects of the commits that were planned, for people to read. They are a cache beside the plans, so that they
 * change no digest, and a status starts no Git. A file that is lost or damaged costs only its subjects.
 */
export class CommitSubjects {
  readonly #directory: string;
  /** The last answer about each target: a status asks the same again and again. */
  readonly #asked = new Map<string, { readonly commit: string; readonly subject: string | undefined }>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  of(target: string, commit: string): string | undefined {
    const asked = this.#asked.get(target);
    if (asked?.commit === commit) return asked.subject;
    const subject = this.#read(target).get(commit);
    this.#asked.set(target, { commit, subject });
    return subject;
  }

  keep(target: string, commit: string, subject: string): void {
    const kept = this.#read(target);
    if (subject === '' || kept.has(commit)) return;
    this.#asked.delete(target);
    const newest = [...kept.set(commit, subject)].slice(-COMMITS_LIMIT);
    try {
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      writeFileSync(this.#fileOf(target), JSON.stringify(newest), { mode: 0o600 });
    } catch {
      // No deployment fails for want of a subject.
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
