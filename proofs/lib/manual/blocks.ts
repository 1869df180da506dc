import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '../../..');

/** A fenced block of a page. */
export interface Fence {
  readonly page: string;
  readonly line: number;
  readonly language: string;
  /** Of a block that the reader saves, and does not type. */
  readonly file: string | undefined;
  readonly text: string;
}

export interface Command {
  readonly text: string;
  /** The machine that its prompt names, as in `web1$`. */
  readonly machine: string | undefined;
  /** What `# exits with N` says, else 0. */
  readonly code: number;
}

export const pages = (): readonly string[] => globSync(['README.md', 'docs/**/*.md'], { cwd: ROOT }).sort();

export function fencesOf(page: string, text = readFileSync(join(ROOT, page), 'utf8')): readonly Fence[] {
  return [...text.matchAll(/^ *```(\w*)(?: (\S+))?\n([^]*?)^ *```$/gm)].map((found) => ({
    page,
    line: text.slice(0, found.index).split('\n').length,
    language: found[1] ?? '',
    file: found[2],
    text: found[3] ?? '',
  }));
}

/** `sh` has a command in each line, `console` after each prompt. No other block has any. */
export function commandsOf({ language, file, text }: Fence): readonly Command[] {
  if (file !== undefined || (language !== 'sh' && language !== 'console')) return [];
  const form = language === 'console' ? /^ *(\w+)?\$ (.+)$/gm : /^ *()([^#\s].*)$/gm;
  return [...text.replaceAll('\\\n', '').matchAll(form)].map(([, machine, typed = '']) => ({
    text: typed.replace(/ {2,}# .*/, ''),
    machine: machine || undefined,
    code: Number(/# exits with (\d+)$/.exec(typed)?.[1] ?? 0),
  }));
}
