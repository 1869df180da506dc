import { posix } from 'node:path';
import { type Facts, isShell, type SourceText } from '../facts.ts';
import { COMMAND_CHARACTERS } from '../guess/procfile.ts';
import { migrates } from './files.ts';

const INIT = /^(?:exec |(?:\S*\/)?(?:tini|dumb-init|thrust)(?: -\S+)* )+/;
const SHELL = /^(?:\S*\/)?(?:ba)?sh (?:-c '([^']*)'$|(?!-))/;

/** The committed file behind a path in an image. The build may have copied it anywhere, so its name decides. */
export function fileBehind({ texts }: Facts, path: string): SourceText | undefined {
  const name = posix.basename(path);
  const all = texts.filter((one) => one.text.startsWith('#!') || one.path.endsWith('.sh'));
  return all.find((one) => `/${path}`.endsWith(`/${one.path}`)) ?? all.find((one) => posix.basename(one.path) === name);
}

/** A container's command, taken apart. */
export interface DeclaredEntry {
  /** Without an init process and entry scripts, which prepare a container. */
  readonly command: string;
  /** What runs before the server to migrate the database. */
  readonly migration: string | undefined;
  /** The entry scripts, which `command` leaves out. */
  readonly scripts: readonly SourceText[];
}

export function entryOf(facts: Facts, line: string, scripts: readonly SourceText[] = []): DeclaredEntry {
  const plain = line.replace(INIT, '').replace(SHELL, '$1');
  const [first = '', ...rest] = plain.split(' ');
  const script = fileBehind(facts, first);
  if (script !== undefined && isShell(script) && !scripts.includes(script) && rest[0] !== '&&') {
    const lines = linesOf(script);
    const last = lines.findLast((one) => one.startsWith('exec ')) ?? lines.at(-1) ?? '';
    const passes = /"?\$\{?@\}?"?/;
    // Most entry scripts end by running their arguments, often as another user.
    const next =
      rest.length > 0 && passes.test(script.text) && (!passes.test(last) || /^exec (?:"?\$|gosu|su-exec)/.test(last));
    return entryOf(facts, next ? rest.join(' ') : last.replace(passes, () => rest.join(' ')).trim(), [
      ...scripts,
      script,
    ]);
  }
  const parts = plain.split(' && ');
  const before = parts.slice(0, -1).filter(migrates);
  return {
    command: parts.filter((part) => !before.includes(part)).join(' && '),
    migration:
      before.join(' && ') ||
      scripts.flatMap(linesOf).find((one) => migrates(one) && !/^(?:echo|printf|if|exec)\b|[${}]|\)$/.test(one)),
    scripts,
  };
}

export const linesOf = ({ text }: SourceText): readonly string[] =>
  text
    .replaceAll(/\\\r?\n/g, ' ')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /^[^#]/.test(line) && line.length <= COMMAND_CHARACTERS);
