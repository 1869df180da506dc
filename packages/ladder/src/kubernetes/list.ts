import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { ask, objectOf } from './answer.ts';
import type { KubeApi } from './api.ts';

const PAGE = 250;
/** The limit on objects in one listing. */
const OBJECT_LIMIT = 20_000;
/** How many times a listing restarts after its continue token expires. */
const RESTARTS = 3;

const pageOf = <T extends z.ZodType>(item: T) =>
  z.object({
    metadata: z.object({ resourceVersion: z.string().default(''), continue: z.string().optional() }),
    items: z.array(item).nullable(),
  });

export interface KubeList<T> {
  readonly items: readonly T[];
  /** The version that a watch continues from. */
  readonly resourceVersion: string;
}

/**
 * Lists everything of one kind, page by page. An expired continue token (410) restarts the listing, because pages from
 * two listings would be inconsistent.
 */
export async function listAll<T extends z.ZodType>(
  api: KubeApi,
  path: string,
  item: T,
  query: Readonly<Record<string, string>> = {},
): Promise<Outcome<KubeList<z.infer<T>>>> {
  const page = pageOf(item);
  for (let attempt = 0; attempt <= RESTARTS; attempt += 1) {
    const listed = await once(api, path, page, query);
    if (listed !== 'expired') return listed as Outcome<KubeList<z.infer<T>>>;
  }
  return refused(refusal('cluster-conflict', `${path} changed ${RESTARTS + 1} times while it was listed.`));
}

async function once(
  api: KubeApi,
  path: string,
  page: ReturnType<typeof pageOf>,
  query: Readonly<Record<string, string>>,
): Promise<Outcome<KubeList<unknown>> | 'expired'> {
  const items: unknown[] = [];
  for (let token = ''; ;) {
    const next = token === '' ? {} : { continue: token };
    const asked = await ask(api, { method: 'GET', path, query: { ...query, limit: String(PAGE), ...next } });
    if (asked.kind === 'expired') return 'expired';
    const read = objectOf(asked, page, path);
    if (!read.ok) return read;
    items.push(...(read.value.items ?? []));
    token = read.value.metadata.continue ?? '';
    if (token === '') return ok({ items, resourceVersion: read.value.metadata.resourceVersion });
    if (items.length >= OBJECT_LIMIT) {
      return refused(refusal('cluster-request-refused', `${path} has more than ${OBJECT_LIMIT} objects.`));
    }
  }
}
