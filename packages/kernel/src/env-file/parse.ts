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
  const earlierValues = new Map<string, string>();
  let [rest, line] = [decoded.text, 1];
  const advance = (length: number): void => {
    line += rest.slice(0, length).split('\n').length - 1;
    rest = rest.slice(length);
  };
  const skipLine = (why?: string): void => {
    if (why !== undefined) faults.push({ line, why });
    advance(rest.indexOf('\n') + 1 || rest.length);
  };

  while (rest.length > 0) {
    const [left = '', name] = leftSide.exec(rest) ?? [];
    if (BLANK.test(rest) || (format === 'systemd' && /^[ \t]*;/.test(rest))) skipLine();
    else if (name === undefined) skipLine('expected NAME=VALUE; a value of several lines needs quotes');
    else if (!NAME.test(name)) skipLine('a name has letters, digits, dots, dashes and underscores');
    else {
      const [firstLine, faultReasons, doubts] = [line, [] as string[], [] as string[]];
      const parsed = read(rest.slice(left.length), assignment(earlierValues, faultReasons, doubts));
      if (parsed === null) {
        return { format, entries, faults: [...faults, { line, name, why: 'the quote is never closed' }] };
      }
      advance(left.length + parsed.length);
      const hasNextAssignment = (format === 'shell' || format === 'dokku') && /^[ \t]+\w+=/.test(rest);
      if (!hasNextAssignment && !BLANK.test(rest))
        faultReasons.push('there is text after the value or its closing quote');
      if (/-----BEGIN /.test(parsed.value) && !/-----END /.test(parsed.value)) faultReasons.push(CUT_KEY);
      if (!hasNextAssignment) skipLine();
      const [[why], [doubt]] = [faultReasons, doubts];
      if (why === undefined) {
        entries.push({ line: firstLine, name, value: parsed.value, ...(doubt !== undefined && { doubt }) });
        earlierValues.set(name, parsed.value);
      } else faults.push({ line: firstLine, name, why });
    }
  }
  return { format, entries, faults };
}

function assignment(earlierValues: ReadonlyMap<string, string>, faultReasons: string[], doubts: string[]): Assignment {
  let expanded = 0;
  const fault = (why: string): '' => {
    faultReasons.push(why);
    return '';
  };
  return {
    fault,
    doubt: (why) => void doubts.push(why),
    isSet: (name) => earlierValues.has(name),
    variable(name) {
      const value = earlierValues.get(name) ?? fault('it refers to a variable that no line above it sets');
      expanded += value.length;
      return expanded > SECRET_LIMIT_BYTES ? fault('its references make it too large') : value;
    },
  };
}
