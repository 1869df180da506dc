// The two ways to change a Kubernetes object: a server-side apply, and a patch that depends on the version read.

import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { type Asked, ask } from './answer.ts';
import type { KubeApi, PatchType } from './api.ts';

/**
 * The field managers that the cluster records. An apply removes fields that its manager set before and now omits, so
 * each part of an object is set under its own manager name.
 */
export const MANAGERS = {
  manifests: 'idunn-ladder-manifests',
  release: 'idunn-ladder-release',
  route: 'idunn-ladder-route',
  scale: 'idunn-ladder-scale',
} as const;
type Manager = (typeof MANAGERS)[keyof typeof MANAGERS];

const isOurs = (manager: string): boolean => Object.values<string>(MANAGERS).includes(manager);
/** How many times a change is attempted on an object that keeps changing. */
const ATTEMPTS = 5;

/** What to do about a field that another manager owns: `refuse` leaves the field alone, and `take` takes it over. */
export type FieldConflicts = 'refuse' | 'take';

/** A server-side apply of exactly these fields. A repeat after a lost answer is harmless. */
export async function applyFields(
  api: KubeApi,
  path: string,
  fields: object,
  options: { readonly manager: Manager; readonly conflicts: FieldConflicts; readonly dryRun?: boolean },
): Promise<Asked> {
  const apply = (force: boolean): Promise<Asked> =>
    ask(api, {
      method: 'PATCH',
      path,
      query: {
        fieldManager: options.manager,
        fieldValidation: 'Strict',
        ...(force ? { force: 'true' } : {}),
        ...(options.dryRun === true ? { dryRun: 'All' } : {}),
      },
      body: { type: 'application/apply-patch+yaml', value: fields },
    });
  const result = await apply(options.conflicts === 'take');
  // If only our own managers own the fields, force the apply. The later change is the one that the guard cleared.
  const conflictsOnlyWithUs =
    result.kind === 'conflict' && result.owned.length > 0 && result.owned.every(({ manager }) => isOurs(manager));
  return conflictsOnlyWithUs ? apply(true) : result;
}

/**
 * Reads, decides and patches, and retries if another writer was first. `change` returns the merge patch for the object,
 * or `null` if nothing is left to do. The patch carries the version that was read, so it never overwrites an unseen
 * change.
 */
export async function patchOver<T extends { readonly metadata: { readonly resourceVersion: string } }>(
  api: KubeApi,
  path: string,
  read: () => Promise<Outcome<T>>,
  change: (object: T) => Outcome<object | null>,
): Promise<Outcome<void>> {
  let lastConflict: Refusal = refusal('cluster-conflict', `${path} was not changed.`);
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const object = await read();
    if (!object.ok) return object;
    const patch = change(object.value);
    if (!patch.ok) return patch;
    if (patch.value === null) return ok(undefined);
    const type: PatchType = 'application/merge-patch+json';
    const value = withVersion(patch.value, object.value.metadata.resourceVersion);
    const result = await ask(api, {
      method: 'PATCH',
      path,
      query: { fieldManager: MANAGERS.scale },
      body: { type, value },
    });
    if (result.kind === 'object') return ok(undefined);
    if (result.kind !== 'conflict') return accepted(result, path);
    lastConflict = result.refusal;
  }
  return refused(lastConflict);
}

function withVersion(patch: object, resourceVersion: string): object {
  const metadata = 'metadata' in patch ? (patch.metadata as object) : {};
  return { ...patch, metadata: { ...metadata, resourceVersion } };
}

/** Converts the result of a change request to an outcome. */
export function accepted(result: Asked, what: string): Outcome<void> {
  switch (result.kind) {
    case 'object':
      return ok(undefined);
    case 'absent':
      return refused(refusal('cluster-object-absent', `There is no ${what}.`));
    case 'expired':
      return refused(refusal('cluster-conflict', `${what} was modified concurrently.`));
    case 'conflict': {
      const { refusal: why, owned } = result;
      return refused(owned.length === 0 ? why : { ...why, detail: { owned: owned.map((field) => ({ ...field })) } });
    }
    case 'refused':
      return refused(result.refusal);
  }
}
