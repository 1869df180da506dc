import { decodeText, lookalikeAt } from '@idunn/kernel';
import { withDefaults } from '@idunn/kernel/defaults';
import { parse, TomlError } from 'smol-toml';
import { type ConfigFault, type ConfigLocation, unreadable, withoutCredentials } from './fault.ts';
import { locate } from './locate.ts';
import { fieldName, type Path } from './path.ts';

/** A parsed TOML file that can report the location of each value. */
export interface Document {
  readonly file: string;
  readonly text: string;
  readonly value: Readonly<Record<string, unknown>>;
  /** The fields of `value` that the file does not write itself. */
  readonly implied?: readonly Path[];
  /** The field's location. For a missing field, the location of the nearest enclosing table or value. */
  place(path: Path): ConfigLocation;
}

/** Configuration files are written by people; a larger one is a mistake. */
export const CONFIGURATION_LIMIT_BYTES = 262_144;
const DEPTH_LIMIT = 32;
/** How much of a line a fault shows, so that many faults in one long line stay small. */
const SHOWN_CHARACTERS = 300;

/** Parses strict TOML, and refuses duplicate and unsafe keys. Returns the document or a single syntax fault. */
export function parseDocument(source: string | Uint8Array, file: string): Document | ConfigFault {
  const decoded = decodeText(source);
  if ('fault' in decoded) return unreadable(file, decoded.fault);
  const { text } = decoded;
  const lines = text.split('\n');
  const placeAt = (line: number, column: number): ConfigLocation => ({
    file,
    line,
    column,
    text: withoutCredentials((lines[line - 1] ?? '').slice(0, 2 * SHOWN_CHARACTERS), file).slice(0, SHOWN_CHARACTERS),
  });
  const syntax = (line: number, column: number, message: string): ConfigFault => ({
    ...placeAt(line, column),
    code: 'toml-syntax',
    field: '',
    message,
  });
  if (Buffer.byteLength(text) > CONFIGURATION_LIMIT_BYTES) {
    return syntax(1, 1, `the file is larger than ${CONFIGURATION_LIMIT_BYTES} bytes`);
  }
  try {
    const value = parse(text, { unsafeKeyBehaviour: 'throw', maxDepth: DEPTH_LIMIT });
    if (isDeeper(value, DEPTH_LIMIT)) return syntax(1, 1, `a key nests deeper than ${DEPTH_LIMIT} levels`);
    let find: ((path: Path) => { line: number; column: number }) | undefined;
    const place = (path: Path): ConfigLocation => {
      find ??= locate(text);
      const { line, column } = find(path);
      return placeAt(line, column);
    };
    return { file, text, value, place };
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const message = (error.message.split('\n')[0] ?? '').replace('Invalid TOML document: ', '');
    return syntax(error.line, error.column, message + lookalikeAt(text, error));
  }
}

/** Parses a recipe or a binding. Every check then sees its defaults as if they were written. */
export function parseWithDefaults(source: string | Uint8Array, file: string): Document | ConfigFault {
  const document = parseDocument(source, file);
  return isFault(document) ? document : { ...document, ...withDefaults(document.value) };
}

/** The parser limits the nesting of brackets, but not of dotted keys. */
function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeper(inner, levels - 1));
}

export const isFault = (result: Document | ConfigFault): result is ConfigFault => 'code' in result;

/** Whether the field has its value by default. */
export const isDefault = ({ implied = [] }: Document, path: Path): boolean =>
  implied.some((one) => fieldName(one) === fieldName(path));

/** Builds faults that point into one document. */
export function faultAt(
  document: Document,
  path: Path,
  code: ConfigFault['code'],
  message: string,
  related?: ConfigLocation,
): ConfigFault {
  const field = fieldName(path);
  // A remedy may say to take the field out, and the file has no such line.
  const origin = isDefault(document, path) ? `; ${field} is set by default (docs/reference/defaults.md)` : '';
  const fault = { ...document.place(path), code, field, message: message + origin };
  return related === undefined ? fault : { ...fault, related };
}
