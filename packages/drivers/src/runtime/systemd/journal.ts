import { type ChildProcess, spawn } from 'node:child_process';
import { appendFileSync, renameSync, writeFileSync } from 'node:fs';
import type { Timers } from '@idunn/kernel';
import { Turns } from '@idunn/kernel';
import { DRAFT, readOwnIfThere } from '@idunn/system/files';
import { z } from 'zod';

const JOURNALCTL = 'journalctl';
const ENVIRONMENT = { PATH: '/usr/bin:/bin:/run/current-system/sw/bin' } as const;
/** The delay before restarting a `journalctl --follow` that exited unexpectedly. */
const AGAIN_MS = 1_000;
/** The timeout for flushing the journal, and for reading it. */
const CATCH_UP_MS = 10_000;

/** A unit, its log, and the last journal entry copied there. */
const bookmarkSchema = z.object({ unit: z.string(), log: z.string(), cursor: z.string().nullable() });
type Bookmark = z.infer<typeof bookmarkSchema>;

const entrySchema = z.object({
  __CURSOR: z.string(),
  /** A byte array if the message is not text. */
  MESSAGE: z.union([z.string(), z.array(z.number())]).catch(''),
  _LINE_BREAK: z.string().optional(),
});

/** The output in whole lines of `journalctl --output=json`, and the cursor of the last. Pure. */
export function outputOf(lines: readonly string[]): { readonly bytes: Buffer; readonly cursor: string | null } {
  const entries = lines.map((line) => entrySchema.parse(JSON.parse(line)));
  // journald cuts long lines. They are joined again, or half a secret would escape redaction.
  const parts = entries.flatMap(({ MESSAGE: message, _LINE_BREAK: cut }) => [
    Buffer.from(message),
    Buffer.from(cut === 'line-max' ? '' : '\n'),
  ]);
  return { bytes: Buffer.concat(parts), cursor: entries.at(-1)?.['__CURSOR'] ?? null };
}

interface Reader {
  readonly child: ChildProcess;
  readonly ended: Promise<void>;
}

/**
 * Copies the output of units from the journal to their logs. A bookmark file identifies each copy, so the next daemon
 * resumes it. Only units started by an older Idunn need this: they survive the upgrade and write only to the journal.
 */
export class JournalCopier {
  readonly #timers: Timers;
  readonly #turns = new Turns();
  /** The bookmarks being followed, each with its current reader. */
  readonly #followed = new Map<string, Reader | null>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  follow(file: string): void {
    if (this.#followed.has(file)) return;
    this.#followed.set(file, null);
    this.#resume(file);
  }

  /** Resolves when all that the unit has written so far is in its log. */
  catchUp(file: string): Promise<void> {
    return this.#inPause(file);
  }

  /** Copies the remaining output and stops following. */
  async end(file: string): Promise<void> {
    const follower = this.#followed.get(file) ?? null;
    if (this.#followed.delete(file)) await this.#inPause(file, follower);
  }

  close(): void {
    for (const follower of this.#followed.values()) follower?.child.kill('SIGKILL');
    this.#followed.clear();
  }

  async #inPause(file: string, former: Reader | null = null): Promise<void> {
    await this.#turns.take(file, async () => {
      for (const follower of [former, this.#followed.get(file)]) {
        follower?.child.kill('SIGKILL');
        await follower?.ended;
      }
      await run(['--sync'], CATCH_UP_MS).ended;
      await copy(file, false)?.ended;
    });
    this.#resume(file);
  }

  #resume(file: string): void {
    void this.#turns.take(file, async () => {
      if (this.#followed.get(file) !== null) return;
      const follower = copy(file, true);
      if (follower === null) this.#followed.delete(file);
      else void this.#attend(file, follower);
    });
  }

  async #attend(file: string, follower: Reader): Promise<void> {
    this.#followed.set(file, follower);
    await follower.ended;
    if (this.#followed.get(file) !== follower) return;
    this.#followed.set(file, null);
    if (!follower.child.killed) this.#timers.after(AGAIN_MS, () => this.#resume(file));
  }
}

/**
 * Returns `null` without a bookmark: the activation is retired, and nothing may be appended after its log was redacted.
 */
function copy(file: string, follows: boolean): Reader | null {
  const bookmark = readBookmark(file);
  if (bookmark === null) return null;
  const { unit, log, cursor } = bookmark;
  const words = ['--output=json', '--all', '--output-fields=MESSAGE,_LINE_BREAK', '--quiet', '--no-tail'];
  if (cursor !== null) words.push(`--after-cursor=${cursor}`);
  if (follows) words.push('--follow');
  // Only journald can set a field that starts with an underscore, so no other process can write into this log.
  const reader = run([...words, `_SYSTEMD_UNIT=${unit}`], follows ? 0 : CATCH_UP_MS);
  let held = '';
  const { stdout } = reader.child;
  stdout?.setEncoding('utf8').on('data', (chunk: string) => {
    const lines = (held + chunk).split('\n');
    held = lines.pop() ?? '';
    try {
      const output = outputOf(lines);
      if (output.cursor === null || readOwnIfThere(file) === null) return;
      appendFileSync(log, output.bytes, { mode: 0o600 });
      writeBookmark(file, { ...bookmark, cursor: output.cursor });
    } catch {
      // For example a full disk. The journal keeps the lines, and the next reader resumes at the bookmark.
      stdout.destroy();
    }
  });
  return reader;
}

function run(words: readonly string[], timeout: number): Reader {
  const child = spawn(JOURNALCTL, words, { env: ENVIRONMENT, stdio: ['ignore', 'pipe', 'ignore'], timeout });
  return { child, ended: new Promise((resolve) => void child.on('error', () => {}).on('close', () => resolve())) };
}

function readBookmark(file: string): Bookmark | null {
  try {
    return bookmarkSchema.parse(JSON.parse(readOwnIfThere(file) ?? ''));
  } catch {
    return null;
  }
}

function writeBookmark(file: string, bookmark: Bookmark): void {
  writeFileSync(file + DRAFT, JSON.stringify(bookmark), { mode: 0o600 });
  renameSync(file + DRAFT, file);
}
