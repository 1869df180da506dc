import { lstat, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type Clock, keyRecordPath, namesIn } from '@idunn/kernel';

/** The files of the targets' signers: `TARGET` for the first, then `TARGET~2`, `TARGET~3` and so on. */
export interface SignerFiles {
  readonly directory: string;
  first(target: string): string;
  /** A target's complete keys, newest first. A key is complete once its public record exists. */
  of(target: string): Promise<readonly string[]>;
  /** The path for the next signer. */
  next(target: string): Promise<string>;
  /** Deletes the private key first. After a crash the public record is still listed, and is deleted next time. */
  remove(file: string): Promise<void>;
  /**
   * Every signer, including incomplete ones. A target's newest has its plain name; the others also have their number.
   */
  all(): Promise<readonly [name: string, file: string][]>;
}

const NUMBERED = /^(.+?)(?:~(\d+))?\.json$/;
/** How long a directory listing is reused without checking the directory. */
const LISTING_MS = 1_000;

export function signerFiles(directory: string, clock: Clock): SignerFiles {
  /** Every number that a target's signers were seen to have. */
  const numbersByTarget = new Map<string, Set<number>>();
  const knownNumbers = (target: string): Set<number> => {
    const numbers = numbersByTarget.get(target) ?? new Set();
    numbersByTarget.set(target, numbers);
    return numbers;
  };

  let listing: { readonly atMs: number; readonly done: Promise<void> } | null = null;
  let listedCtimeMs: number | undefined;
  const list = async (): Promise<void> => {
    const { ctimeMs = Number.NaN } = (await stat(directory).catch(() => null)) ?? {};
    if (ctimeMs === listedCtimeMs) return;
    // A directory that has just changed could change again without a new timestamp, so it is listed again next time.
    const isSettled = clock.wallMs() - ctimeMs > LISTING_MS;
    for (const name of await namesIn(directory)) {
      const [, target, number = '1'] = NUMBERED.exec(name) ?? [];
      if (target !== undefined) knownNumbers(target).add(Number(number));
    }
    listedCtimeMs = isSettled ? ctimeMs : undefined;
  };

  const isComplete = (target: string, number: number): Promise<boolean> =>
    lstat(keyRecordPath(fileOf(target, number))).then(Boolean, (error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return false;
      throw error;
    });

  /** The cached listing only suggests numbers to check. A newer signer is either number 1 or follows a known one. */
  const completeNumbers = async (target: string): Promise<readonly number[]> => {
    const nowMs = clock.monotonicMs();
    if (listing === null || nowMs - listing.atMs > LISTING_MS) listing = { atMs: nowMs, done: list() };
    await listing.done.catch((error: unknown) => {
      listing = null;
      throw error;
    });

    const complete: number[] = [];
    const candidates = new Set([1, ...[...knownNumbers(target)].flatMap((number) => [number, number + 1])]);
    for (const number of candidates) {
      if (!(await isComplete(target, number))) continue;
      complete.push(number);
      knownNumbers(target).add(number);
      candidates.add(number + 1);
    }
    return complete.toSorted((a, b) => b - a);
  };

  const fileOf = (target: string, number: number): string =>
    join(directory, number === 1 ? target : `${target}~${number}`);
  return {
    directory,
    first: (target) => fileOf(target, 1),
    of: async (target) => (await completeNumbers(target)).map((number) => fileOf(target, number)),
    next: async (target) => fileOf(target, ((await completeNumbers(target))[0] ?? 0) + 1),
    async remove(file) {
      // A daemon that died while it wrote the key has left a temporary file.
      const drafts = (await namesIn(directory)).filter((name) => name.startsWith(`.${basename(file)}.`));
      for (const path of [...drafts.map((name) => join(directory, name)), file, keyRecordPath(file)])
        await rm(path, { force: true });
    },
    async all() {
      const fileNames = new Set((await namesIn(directory)).map((name) => name.replace(/\.json$/, '')));
      const named = [...fileNames].map(async (name): Promise<[string, string]> => {
        const [target = name, number = '1'] = name.split('~');
        const newest = (await completeNumbers(target))[0] ?? 1;
        return [Number(number) === newest ? target : `${target}~${number}`, join(directory, name)];
      });
      return (await Promise.all(named)).toSorted(([a], [b]) => a.localeCompare(b));
    },
  };
}
