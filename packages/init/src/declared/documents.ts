// Helpers that the readers of deployment files share: parsing YAML, checking its shape, and describing variables.

import { messageOf } from '@idunn/kernel';
import { isSetting } from '@idunn/schemas/variable-names';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { dataOf } from '../compose/yaml-data.ts';
import { purposeOf } from '../guess/environment.ts';
import type { DeclaredVariable } from './model.ts';

/** The data of each document. Throws for bad syntax, too many aliases, and an alias that contains itself. */
export const yamlOf = (text: string): readonly unknown[] =>
  parseAllDocuments(text, { merge: true, uniqueKeys: false, logLevel: 'error' }).map((document) => {
    if (document.errors[0] !== undefined) throw document.errors[0];
    return dataOf(document);
  });

/** Like `yamlOf`, but returns no documents if the text is malformed. */
export function yamlOrNone(text: string): readonly unknown[] {
  try {
    return yamlOf(text);
  } catch {
    return [];
  }
}

/** The fields that `schema` asks for. Throws if one has another shape. */
export function shaped<T>(schema: z.ZodType<T>, document: unknown): T {
  const result = schema.safeParse(document);
  if (result.success) return result.data;
  throw new Error(`${result.error.issues[0]?.path.join('.') || 'its content'} is not as its format defines it`);
}

/** What a parser threw, in one line. */
export const faultOf = (error: unknown): string => messageOf(error).split('\n', 1)[0]?.replace(/:$/, '') ?? '';

export const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String);
export const optionalText = scalar.nullish().transform((text) => text ?? undefined);
export const table = z
  .record(z.string(), scalar.nullable())
  .nullish()
  .transform((all) => new Map(Object.entries(all ?? {})));
/** One value or several. */
export const several = <T>(item: z.ZodType<T>) =>
  z.preprocess((value) => [value ?? []].flat(), z.array(item)).default([]);

/** The shell line that runs these words. */
export const lineOf = (words: readonly string[]): string =>
  words.map((one) => (/^[\w@%+=:,./-]+$/.test(one) ? one : `'${one.replaceAll("'", `'"'"'`)}'`)).join(' ');

const EXAMPLE_VALUE = /(?<!@)\bexample\.(?:com|org|net)\b|\byour[-_.]|change[-_]?me/i;

/**
 * Describes a variable that a deployment file sets. A committed secret is public and an example is no real value, so
 * both are dropped, and the operator must supply the value.
 */
export function variable(name: string, value: string | null, isRequired = false): Omit<DeclaredVariable, 'where'> {
  // By Docker's convention, NAME_FILE names a file that holds the value of NAME.
  const baseName = name.replace(/_+FILE$/, '');
  if (baseName !== name && value?.startsWith('/run/secrets/') === true)
    return { ...variable(baseName, null, purposeOf(baseName) === 'secret'), isSecret: true };
  const isSecret = (purposeOf(name) === 'secret' && !isSetting(name, value)) || /:\/\/[^/]*:[^/]*@/.test(value ?? '');
  const mustReplace = isSecret || EXAMPLE_VALUE.test(value ?? '');
  return {
    name,
    value: mustReplace ? null : value || null,
    written: value,
    isRequired: isRequired || (mustReplace && !!value),
    isSecret,
    isGenerated: false,
  };
}

export const generated = (name: string) => ({ ...variable(name, null, true), isSecret: true, isGenerated: true });

export const notFollowed = (part: string) => ({
  what: `${part} is not followed`,
  remedy: 'Compare what it says with the recipe and the binding.',
});

export const notScheduled = (file: string, jobs: readonly string[]) =>
  jobs.map((job) => ({
    what: `${file} runs ${job} on a schedule, which is not carried over`,
    remedy: 'Add it to the recipe as a [[job]]: docs/guides/jobs.md.',
  }));
