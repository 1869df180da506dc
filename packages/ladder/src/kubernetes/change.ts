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

/** `refuse`: a field that another manager owns is left alone. `take`: it becomes ours. */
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
  const asked = await apply(options.conflicts === 'take');
  // If only our own managers own the fields, force the apply. The later change is the one that the guard cleared.
  const ours =
    asked.kind === 'conflict' && asked.owned.length > 0 && asked.owned.every(({ manager }) => isOurs(manager));
  return ours ? apply(true) : asked;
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
  let last: Refusal = refusal('cluster-conflict', `${path} was not changed.`);
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const object = await read();
    if (!object.ok) return object;
    const patch = change(object.value);
    if (!patch.ok) return patch;
    if (patch.value === null) return ok(undefined);
    const type: PatchType = 'application/merge-patch+json';
    const value = withVersion(patch.value, object.value.metadata.resourceVersion);
    const asked = await ask(api, {
      method: 'PATCH',
      path,
      query: { fieldManager: MANAGERS.scale },
      body: { type, value },
    });
    if (asked.kind === 'object') return ok(undefined);
    if (asked.kind !== 'conflict') return accepted(asked, path);
    last = asked.refusal;
  }
  return refused(last);
}

function withVersion(patch: object, resourceVersion: string): object {
  const metadata = 'metadata' in patch ? (patch.metadata as object) : {};
  return { ...patch, metadata: { ...metadata, resourceVersion } };
}

/** Converts the result of a change request to an outcome. */
export function accepted(asked: Asked, what: string): Outcome<void> {
  switch (asked.kind) {
    case 'object':
      return ok(undefined);
    case 'absent':
      return refused(refusal('cluster-object-absent', `There is no ${what}.`));
    case 'expired':
      return refused(refusal('cluster-conflict', `${what} was modified concurrently.`));
    case 'conflict': {
      const { refusal: why, owned } = asked;
      return refused(owned.length === 0 ? why : { ...why, detail: { owned: owned.map((one) => ({ ...one })) } });
    }
    case 'refused':
      return refused(asked.refusal);
  }
}
