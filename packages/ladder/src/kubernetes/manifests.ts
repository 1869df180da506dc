import { lookalikeAt, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { LineCounter, parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { ask, objectOf } from './answer.ts';
import type { KubeApi } from './api.ts';
import { accepted, applyFields, type FieldConflicts, MANAGERS } from './change.ts';

/** The limit on objects in one apply. */
const OBJECT_LIMIT = 1_000;

/** The API version and the object's name become parts of a URL path, so they must not be able to redirect it. */
const apiVersion = z.string().regex(/^(?:[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?\/)?[a-z][a-z0-9]*$/);
const objectName = z.string().regex(/^(?!\.{1,2}$)[^/%]{1,253}$/);

const manifestSchema = z.looseObject({
  apiVersion,
  kind: z.string().min(1),
  metadata: z.looseObject({ name: objectName, namespace: z.string().optional() }),
});
type Manifest = z.infer<typeof manifestSchema>;

const resourcesSchema = z.object({
  resources: z.array(z.object({ name: z.string(), kind: z.string(), namespaced: z.boolean() })),
});

interface Placed {
  readonly manifest: Manifest;
  readonly path: string;
}

/**
 * Applies rendered manifests in order, by server-side apply. All are first parsed, resolved and dry-run on the server,
 * so that a refusal comes before any change. The server cannot dry-run in a missing namespace, so a namespace in the
 * manifests is created first.
 */
export async function applyManifests(
  api: KubeApi,
  namespace: string,
  documents: readonly string[],
  conflicts: FieldConflicts,
): Promise<Outcome<void>> {
  const placed = await resolvePaths(api, namespace, documents);
  if (!placed.ok) return placed;

  const apply = async (objects: readonly Placed[], dryRun: boolean): Promise<Outcome<void>> => {
    for (const { manifest, path } of objects) {
      const reply = await applyFields(api, path, manifest, { manager: MANAGERS.manifests, conflicts, dryRun });
      // An apply creates a missing object, so only the namespace can be absent.
      const outcome = accepted(reply, `namespace ${namespace} for ${nameOf(manifest)}`);
      if (!outcome.ok) return outcome;
    }
    return ok(undefined);
  };

  const namespaces = placed.value.filter(({ manifest }) => manifest.kind === 'Namespace');
  for (const one of namespaces) {
    const existing = await ask(api, { method: 'GET', path: one.path });
    const created = existing.kind === 'absent' ? await apply([one], false) : ok(undefined);
    if (!created.ok) return created;
  }

  const tried = await apply(placed.value, true);
  return tried.ok ? apply(placed.value, false) : tried;
}

async function resolvePaths(
  api: KubeApi,
  namespace: string,
  documents: readonly string[],
): Promise<Outcome<readonly Placed[]>> {
  const manifests = readManifests(documents);
  if (!manifests.ok) return manifests;
  const discovered = new Map<string, z.infer<typeof resourcesSchema>>();
  const placed: Placed[] = [];
  for (const manifest of manifests.value) {
    const { apiVersion, kind, metadata } = manifest;
    const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
    let discovery = discovered.get(root);
    if (discovery === undefined) {
      const reply = await ask(api, { method: 'GET', path: root });
      const read = objectOf(reply, resourcesSchema, `API ${apiVersion}`);
      if (!read.ok) return read;
      discovery = read.value;
      discovered.set(root, discovery);
    }

    const resource = discovery.resources.find((one) => one.kind === kind && !one.name.includes('/'));
    if (resource === undefined) return unusable(`The cluster knows no ${kind} in ${apiVersion}`);
    const outside = whyOutside(namespace, manifest, resource.namespaced);
    if (outside !== null) return unusable(outside);
    const base = resource.namespaced ? `${root}/namespaces/${encodeURIComponent(namespace)}` : root;
    placed.push({
      manifest: resource.namespaced ? { ...manifest, metadata: { ...metadata, namespace } } : manifest,
      path: `${base}/${resource.name}/${encodeURIComponent(metadata.name)}`,
    });
  }
  return ok(placed);
}

/**
 * Why an object may not be applied, or `null` if it may. The guard clears a change for one namespace only, so objects
 * of another namespace or of the whole cluster are refused.
 */
function whyOutside(namespace: string, manifest: Manifest, namespaced: boolean): string | null {
  const { kind, metadata } = manifest;
  if (!namespaced) {
    const isOwnNamespace = kind === 'Namespace' && metadata.name === namespace;
    return isOwnNamespace ? null : `${nameOf(manifest)} belongs to the whole cluster`;
  }
  if (metadata.namespace === undefined || metadata.namespace === namespace) return null;
  return `${nameOf(manifest)} is for ${metadata.namespace}`;
}

function readManifests(documents: readonly string[]): Outcome<readonly Manifest[]> {
  const manifests: Manifest[] = [];
  for (const [index, text] of documents.entries()) {
    const lines = new LineCounter();
    for (const document of parseAllDocuments(text, { uniqueKeys: true, prettyErrors: false, lineCounter: lines })) {
      const [fault] = document.errors;
      if (fault !== undefined) {
        // Report only the error's code and position. The parser's message quotes the text, which may be a Secret (F30).
        const { line, col: column } = lines.linePos(fault.pos[0]);
        const why = fault.code + lookalikeAt(text, { line, column });
        return unusable(`Document ${index + 1} is not valid YAML at line ${line}, column ${column}: ${why}`);
      }
      const value: unknown = document.toJS({ maxAliasCount: 100 });
      if (value === null) continue;
      const read = manifestSchema.safeParse(value);
      if (!read.success) {
        const fields = read.error.issues.map(({ path }) => path.join('.') || 'the document').join(', ');
        return unusable(`Document ${index + 1} lacks a usable ${fields}`);
      }
      manifests.push(read.data);
    }
  }
  if (manifests.length === 0) return unusable('The manifests hold no object');
  return manifests.length > OBJECT_LIMIT ? unusable(`More than ${OBJECT_LIMIT} objects`) : ok(manifests);
}

const nameOf = ({ kind, metadata }: Manifest): string => `${kind} ${metadata.name}`;

const unusable = (reason: string) => refused(refusal('manifest-unusable', `${reason}.`));
