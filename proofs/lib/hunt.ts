import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fleetProcesses } from '../../scripts/lib/end-fleet.mjs';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';

/** A value as it is, in hexadecimal, and in base64 at each of the three offsets that it can have in a longer text. */
function formsOf(value: string): readonly string[] {
  const encoded = [0, 1, 2].map((skipped) => Buffer.from(value.slice(skipped)).toString('base64').slice(0, -4));
  return [value, Buffer.from(value).toString('hex'), ...encoded];
}

/** Searches texts, files and command lines for every value that was ever a secret. */
export class Hunt {
  readonly #forms = new Map<string, readonly string[]>();
  readonly #commandLines = new Set<string>();
  /** Where a value was found that does not belong there. */
  readonly leaks = new Set<string>();
  readonly searched = { answers: 0, files: 0 };

  get values(): number {
    return this.#forms.size;
  }

  get commandLines(): number {
    return this.#commandLines.size;
  }

  add(value: string): string {
    this.#forms.set(value, formsOf(value));
    return value;
  }

  in(content: string | Buffer): readonly string[] {
    return [...this.#forms].filter(([, forms]) => forms.some((form) => content.includes(form))).map(([value]) => value);
  }

  answer(what: string, text: string): void {
    this.searched.answers += 1;
    if (this.in(text).length > 0) this.leaks.add(what);
  }

  /** Every file below a directory that holds a value, by its path from there, with the values. */
  files(root: string): ReadonlyMap<string, readonly string[]> {
    const found = new Map<string, readonly string[]>();
    const walk = (directory: string): void => {
      for (const entry of unlessGone(() => readdirSync(directory, { withFileTypes: true })) ?? []) {
        const path = join(directory, entry.name);
        if (entry.isDirectory()) walk(path);
        if (!entry.isFile()) continue;
        this.searched.files += 1;
        const values = this.in(unlessGone(() => readFileSync(path)) ?? '');
        if (values.length > 0) found.set(relative(root, path), values);
      }
    };
    walk(root);
    return found;
  }

  /** One look at the command lines that `ps` would show. */
  processes(): void {
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
      const words = unlessGone(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')) ?? '';
      if (this.#commandLines.has(words)) continue;
      this.#commandLines.add(words);
      if (this.in(words).length > 0) this.leaks.add(`the command line of ${words.split('\0', 1)[0]}`);
    }
  }

  /** What the fleet's processes are whose environment holds a value. */
  environments({ directory, runtime }: Fleet): readonly string[] {
    return fleetProcesses({ fleet: directory, runtime })
      .filter(({ pid }) => this.in(unlessGone(() => readFileSync(`/proc/${pid}/environ`)) ?? '').length > 0)
      .map(({ what, words }) => (words.some((word) => word.endsWith('/server.mjs')) ? 'the program' : what));
  }
}

function unlessGone<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return null;
    throw error;
  }
}
