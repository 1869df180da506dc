import { decodeText, lookalikeAt, lookalikeIn } from '@idunn/kernel';
import { isAlias, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument, visit } from 'yaml';
import type { LadderPath } from './check.ts';
import type { LadderFault } from './fault.ts';
import type { LadderLocation } from './model.ts';

/** A parsed ladder file that can say where each of its values is written. */
export interface LadderDocument {
  readonly value: unknown;
  /** Where the field is written. For an absent field, the nearest enclosing value. */
  place(path: LadderPath): LadderLocation;
  /** A hint to append to a fault about a value, naming a character that only looks like the intended one. */
  lookalike(path: LadderPath): string;
}

/** A ladder is written by people; a larger file is a mistake. */
export const LADDER_LIMIT_BYTES = 262_144;

/** Strict YAML 1.2, which JSON is part of: one document, no duplicate keys, no tags, no aliases. */
export function readDocument(source: string | Uint8Array, file: string): LadderDocument | readonly LadderFault[] {
  const decoded = decodeText(source);
  if ('fault' in decoded) {
    const { line, column, shown, because } = decoded.fault;
    return [{ file, line, column, text: shown, code: 'ladder-syntax', field: '', message: because }];
  }

  const { text } = decoded;
  const lines = text.split('\n');
  const counter = new LineCounter();
  const placeAt = (offset: number): LadderLocation => {
    const { line, col } = counter.linePos(offset);
    return { file, line, column: col, text: lines[line - 1] ?? '' };
  };
  const syntaxFault = (offset: number, message: string): LadderFault => {
    const place = placeAt(offset);
    return { ...place, code: 'ladder-syntax', field: '', message: message + lookalikeAt(text, place) };
  };

  if (Buffer.byteLength(text) > LADDER_LIMIT_BYTES) {
    return [{ ...syntaxFault(0, `the file is larger than ${LADDER_LIMIT_BYTES} bytes`), line: 1, column: 1 }];
  }
  const document = parseYaml(text, counter);
  if (document === null) return [{ ...syntaxFault(0, 'the file is nested too deeply'), line: 1, column: 1 }];

  const faults = [...document.errors, ...document.warnings].map(({ pos, message }) =>
    syntaxFault(pos[0], (message.split('\n')[0] ?? '').replace(/ at line .*$/, '')),
  );
  visit(document, (_, node) => {
    if (isAlias(node)) faults.push(syntaxFault(node.range?.[0] ?? 0, 'an alias: write the value where it belongs'));
    if (isScalar(node) && node.value === '__proto__')
      faults.push(syntaxFault(node.range?.[0] ?? 0, '__proto__ is no word'));
  });
  if (faults.length > 0) return faults;

  const offset = (path: LadderPath): number => offsetOf(document.contents, path);
  const value: unknown = document.toJS();
  return { value, place: (path) => placeAt(offset(path)), lookalike: (path) => lookalikeIn(textAt(value, path)) };
}

/** The text at a path: the value if it is a string, and otherwise the key. */
function textAt(value: unknown, path: LadderPath): string {
  const at = path.reduce<unknown>((from, part) => (isRecord(from) ? from[part] : undefined), value);
  return typeof at === 'string' ? at : String(path.at(-1) ?? '');
}

const isRecord = (value: unknown): value is Readonly<Record<string | number, unknown>> =>
  typeof value === 'object' && value !== null;

/** Returns `null` if the text is nested so deeply that the parser overflows the stack. */
function parseYaml(text: string, lineCounter: LineCounter) {
  try {
    return parseDocument(text, { version: '1.2', uniqueKeys: true, strict: true, lineCounter, prettyErrors: true });
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** The offset of the deepest existing part of the path. A field begins at its key. */
function offsetOf(root: unknown, path: LadderPath): number {
  let offset = isNode(root) ? (root.range?.[0] ?? 0) : 0;
  let node: unknown = root;
  for (const part of path) {
    const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && key.value === part) : undefined;
    const next = pair?.value ?? (typeof part === 'number' && isSeq(node) ? node.items[part] : undefined);
    const start = pair !== undefined && isNode(pair.key) ? pair.key : next;
    if (!isNode(start)) return offset;
    offset = start.range?.[0] ?? offset;
    node = next;
  }
  return offset;
}
