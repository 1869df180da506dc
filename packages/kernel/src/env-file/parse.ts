import { decodeText, SECRET_LIMIT_BYTES } from '../text/index.ts';
import { type Assignment, commonReader, readerOf } from './formats.ts';
import type { EnvFormat } from './names.ts';

export interface EnvEntry {
  readonly line: number;
  readonly name: string;
  readonly value: string;
  /** Why the file's own tool may have read another value. */
  readonly doubt?: string;
}

/** A fault gives its line number and never quotes the line, which may hold a value (F30). */
export interface EnvFault {
  readonly line: number;
  readonly why: string;
  /** The variable whose value is not known. */
  readonly name?: string;
}

export interface EnvFile {
  /**
   * The given format, or the one that the file declares. `null`: the file was read by the rules that most tools share.
   */
  readonly format: EnvFormat | null;
  /** In file order, including duplicate names. */
  readonly entries: readonly EnvEntry[];
  readonly faults: readonly EnvFault[];
}

const NAME = /^\w[\w.-]*$/;
const LEFT_SIDE = /^[^\S\n]*(?:export[^\S\n]+)?([^\s=#]+)[^\S\n]*=/;
const WITHOUT_EXPORT = /^[ \t]*([^\s=#]+)[ \t]*=/;
const CUT_KEY = 'it has only the first line of a key; put the key in quotes, or store it with idunn secret set';
const BLANK = /^[^\S\n]*(?:#[^\n]*)?(?:\n|$)/;

/** Other tools skip a line that they cannot parse, which silently loses a value. Here such a line is a fault. */
export function parseEnvFile(bytes: Uint8Array, given?: EnvFormat): EnvFile {
  const decoded = decodeText(bytes);
  if ('fault' in decoded) {
    const faults = [{ line: decoded.fault.line, why: 'it is not text; save the file as UTF-8' }];
    return { format: given ?? null, entries: [], faults };
  }
  const format = given ?? (/^# Created by Vercel CLI$/m.test(decoded.text) ? 'vercel' : null);
  const read = format === null ? commonReader : readerOf(format);
  const leftSide = format === 'docker' || format === 'systemd' ? WITHOUT_EXPORT : LEFT_SIDE;
  const entries: EnvEntry[] = [];
  const faults: EnvFault[] = [];
  const above = new Map<string, string>();
  let [rest, line] = [decoded.text, 1];
  const pass = (length: number): void => {
    line += rest.slice(0, length).split('\n').length - 1;
    rest = rest.slice(length);
  };
  const passLine = (why?: string): void => {
    if (why !== undefined) faults.push({ line, why });
    pass(rest.indexOf('\n') + 1 || rest.length);
  };
  while (rest.length > 0) {
    const [left = '', name] = leftSide.exec(rest) ?? [];
    if (BLANK.test(rest) || (format === 'systemd' && /^[ \t]*;/.test(rest))) passLine();
    else if (name === undefined) passLine('expected NAME=VALUE; a value of several lines needs quotes');
    else if (!NAME.test(name)) passLine('a name has letters, digits, dots, dashes and underscores');
    else {
      const [first, whys, doubts] = [line, [] as string[], [] as string[]];
      const found = read(rest.slice(left.length), assignment(above, whys, doubts));
      if (found === null) {
        return { format, entries, faults: [...faults, { line, name, why: 'the quote is never closed' }] };
      }
      pass(left.length + found.length);
      const isFollowed = (format === 'shell' || format === 'dokku') && /^[ \t]+\w+=/.test(rest);
      if (!isFollowed && !BLANK.test(rest)) whys.push('there is text after the value or its closing quote');
      if (/-----BEGIN /.test(found.value) && !/-----END /.test(found.value)) whys.push(CUT_KEY);
      if (!isFollowed) passLine();
      const [[why], [doubt]] = [whys, doubts];
      if (why === undefined) {
        entries.push({ line: first, name, value: found.value, ...(doubt !== undefined && { doubt }) });
        above.set(name, found.value);
      } else faults.push({ line: first, name, why });
    }
  }
  return { format, entries, faults };
}

function assignment(above: ReadonlyMap<string, string>, whys: string[], doubts: string[]): Assignment {
  let expanded = 0;
  const fault = (why: string): '' => {
    whys.push(why);
    return '';
  };
  return {
    fault,
    doubt: (why) => void doubts.push(why),
    isSet: (name) => above.has(name),
    variable(name) {
      const value = above.get(name) ?? fault('it refers to a variable that no line above it sets');
      expanded += value.length;
      return expanded > SECRET_LIMIT_BYTES ? fault('its references make it too large') : value;
    },
  };
}
