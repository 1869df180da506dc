import { posix } from 'node:path';
import { decodeJson } from '@idunn/kernel';
import { type Facts, type Manifest, textOf } from '../facts.ts';

const MANIFEST = 'package.json';

export function manifestOf(facts: Facts, directory = '.'): Manifest | null {
  const decoded = decodeJson(textOf(facts, posix.join(directory, MANIFEST)) ?? 'null');
  return 'value' in decoded && typeof decoded.value === 'object' ? decoded.value : null;
}

export function nameOf(facts: Facts): string {
  const name = manifestOf(facts)?.name;
  return typeof name === 'string' ? name : '';
}

/** Where and why package.json is invalid JSON. `null` if it is valid or missing. */
export function manifestFault(facts: Facts): string | null {
  const decoded = decodeJson(textOf(facts, MANIFEST) ?? 'null');
  if (!('fault' in decoded)) return null;
  const { line, column, because } = decoded.fault;
  return `${MANIFEST}:${line}:${column} is not JSON: ${because}`;
}

export function scriptOf(facts: Facts, name: string): string | null {
  const script = manifestOf(facts)?.scripts?.[name];
  return typeof script === 'string' ? script : null;
}

/** A sentence saying that package.json depends on a package, at run time or for development. `null` if it does not. */
export function dependsOn(facts: Facts, name: string): string | null {
  const { dependencies, devDependencies } = manifestOf(facts) ?? {};
  return Object.hasOwn({ ...dependencies, ...devDependencies }, name) ? `${MANIFEST} depends on ${name}` : null;
}

export const goModuleOf = (facts: Facts): string | undefined =>
  /^module\s+(\S+)/m.exec(textOf(facts, 'go.mod') ?? '')?.[1];
