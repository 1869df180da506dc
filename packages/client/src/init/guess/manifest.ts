import { decodeJson } from '@idunn/kernel';
import { type Facts, type Manifest, textOf } from '../facts.ts';

const MANIFEST = 'package.json';

export function manifestOf(facts: Facts): Manifest | null {
  const read = decodeJson(textOf(facts, MANIFEST) ?? 'null');
  return 'value' in read && typeof read.value === 'object' ? read.value : null;
}

export function nameOf(facts: Facts): string {
  const name = manifestOf(facts)?.name;
  return typeof name === 'string' ? name : '';
}

/** Where package.json stops being JSON, and why; `null` where it is JSON, or not there. */
export function manifestFault(facts: Facts): string | null {
  const read = decodeJson(textOf(facts, MANIFEST) ?? 'null');
  if (!('fault' in read)) return null;
  const { line, column, because } = read.fault;
  return `${MANIFEST}:${line}:${column} is not JSON: ${because}`;
}
