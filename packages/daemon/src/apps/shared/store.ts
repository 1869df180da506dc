// Keeps what services share among the stored secrets of the whole fleet, each as JSON under a name with its kind first.

import { type Requester, WHOLE_FLEET } from '@idunn/authority';
import { looksSecret } from '@idunn/client/words';
import { type Outcome, ok } from '@idunn/kernel';
import type { SecretChange, SecretStore } from '@idunn/system';
import { z } from 'zod';

const credential = z.object({ value: z.string(), user: z.string().optional(), publicKey: z.string().optional() });
/** `isPublic`: the operator has said that the value is no secret, although it looks like one. */
const variable = z.object({ value: z.string(), isSecret: z.boolean(), isPublic: z.boolean().optional() });
const SHAPES = { variable, token: credential, key: credential };

type Kind = keyof typeof SHAPES;
export type SharedValue<K extends Kind> = z.infer<(typeof SHAPES)[K]>;

/** No service's secret has a colon in its name. */
const prefixOf = (kind: Kind): string => `shared-${kind}:`;

export const isSharedName = (name: string): boolean => /^shared-\w+:/.test(name);

/** The values of one kind, by name. With `only`, no other value is decrypted. */
export async function readShared<K extends Kind>(
  secrets: SecretStore,
  kind: K,
  only?: string,
): Promise<Outcome<ReadonlyMap<string, SharedValue<K>>>> {
  const found = new Map<string, SharedValue<K>>();
  for (const { name: stored } of await secrets.list(WHOLE_FLEET)) {
    const name = stored.slice(prefixOf(kind).length);
    if (!stored.startsWith(prefixOf(kind)) || (only ?? name) !== name) continue;
    const read = await secrets.read(WHOLE_FLEET, stored);
    if (!read.ok) return read;
    found.set(name, SHAPES[kind].parse(JSON.parse(read.value.toString())) as SharedValue<K>);
  }
  return ok(found);
}

/** Makes a secret of a shared variable that looks like one. */
export const withSecrecy = (name: string, shared: SharedValue<'variable'>): SharedValue<'variable'> =>
  shared.value !== '' && !shared.isPublic && looksSecret(name, shared.value) ? { ...shared, isSecret: true } : shared;

/** Judges each variable as it is read, because earlier versions stored passwords as plain ones. */
export async function readSharedVariables(
  secrets: SecretStore,
): Promise<Outcome<ReadonlyMap<string, SharedValue<'variable'>>>> {
  const stored = await readShared(secrets, 'variable');
  return stored.ok ? ok(new Map([...stored.value].map(([name, one]) => [name, withSecrecy(name, one)]))) : stored;
}

/** Stores all of the values or none. The changes come in the same order. */
export const storeShared = <K extends Kind>(
  secrets: SecretStore,
  kind: K,
  values: ReadonlyMap<string, SharedValue<K>>,
  by: Requester,
): Promise<Outcome<readonly SecretChange[]>> =>
  secrets.set(
    WHOLE_FLEET,
    Array.from(values, ([name, value]) => ({ name: prefixOf(kind) + name, bytes: Buffer.from(JSON.stringify(value)) })),
    by,
  );

export const removeShared = (secrets: SecretStore, kind: Kind, name: string, by: Requester) =>
  secrets.remove(WHOLE_FLEET, prefixOf(kind) + name, by);
