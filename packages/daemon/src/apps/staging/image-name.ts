// A promotion writes its image into the binding, because a deployment takes only what the binding admits. From then on
// the binding follows what serves, until the operator names an image. So no later `up` repeats what was refused or
// rolled back.
import { type BindingDocument, parseImageName, type SourceFacts } from '@idunn/config';
import { quoted, withSetting } from '@idunn/config/toml';
import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { keyOfPromotedImage, type NamedImage, promotedImageSchema } from './image-record.ts';

type NamingContext = Pick<DaemonContext, 'store' | 'fleet' | 'log'>;

const turns = new Turns();
/** The bindings' files whose promotion may not have queued its deployment yet. After a crash it never will. */
const promoting = new Set<string>();

export const withImage = ({ document }: BindingDocument, image: string): string =>
  withSetting(document.text, 'source', 'image', quoted(image));

/** The name of a served image. The binding may name a later tag whose deployment has failed, so the plan's counts. */
export const nameOfServed = ({ ref, commit }: SourceFacts, bound: string): string =>
  bound.endsWith(commit) || ref === parseImageName(ref)?.repository ? bound : ref;

/** Records that the binding will name a promoted image. Call `endNaming` once the promotion has queued all it will. */
export function beginNaming(context: NamingContext, bound: BindingDocument, named: NamedImage, former: NamedImage) {
  promoting.add(bound.document.file);
  return turns.take(bound.document.file, () => save(context, bound.binding.target, { named, former }));
}

export async function endNaming(context: NamingContext, target: string): Promise<void> {
  promoting.delete(context.fleet.last.fleet.bindings.get(target)?.document.file ?? '');
  await tryToFollowImage(context, target);
}

/** If this fails, the target's next planning tries again, and is refused for the same cause. */
export async function tryToFollowImage(context: NamingContext, target: string): Promise<void> {
  const followed = await followImage(context, target).catch((err: unknown) => ({ ok: false, err }));
  if (!followed.ok) context.log.warn({ target, ...followed }, 'the binding may name an image that does not serve');
}

/** Makes the binding name the image that serves, if a promotion has left it with another. This is safe to repeat. */
export async function followImage(context: NamingContext, target: string): Promise<Outcome<unknown>> {
  const bound = context.fleet.last.fleet.bindings.get(target);
  if (bound?.binding.source.image === undefined) return ok(null);
  const { file } = bound.document;
  return turns.take(file, async () => (promoting.has(file) ? ok(null) : follow(context, target)));
}

async function follow(context: NamingContext, target: string): Promise<Outcome<unknown>> {
  const { store, fleet } = context;
  const stored = await store.get(keyOfPromotedImage(target));
  if (stored === null) return ok(null);
  const { named, former } = promotedImageSchema.parse(stored.value);
  // Read the queue first. A deployment that ends in between then shows in what serves.
  if (await isQueued(context, target, named.commit)) return ok(null);
  const served = (await builtLast(store, target))?.plan.source;
  const bound = (await fleet.read(target)).fleet.bindings.get(target);
  if (bound === undefined) return ok(null);
  if (served === undefined || bound.binding.source.image !== named.image) return save(context, target, null);
  if (served.commit === named.commit) return ok(null);

  const { commit } = served;
  const image = commit === former.commit ? former.image : nameOfServed(served, named.image);
  if (image === named.image) return ok(null);
  // The binding comes first. After a crash it differs from the record, and counts as the operator's.
  const written = await rewriteBinding(bound, withImage(bound, image));
  if (!written.ok) return written;
  await fleet.read(target);
  return save(context, target, { named: { image, commit }, former: named });
}

async function isQueued({ store }: NamingContext, target: string, commit: string): Promise<boolean> {
  for (const id of (await readRecord(store, 'target', target))?.queue ?? []) {
    const request = (await readRecord(store, 'transaction', id))?.request;
    if (request?.kind === 'up' && request.ref === commit) return true;
  }
  return false;
}

async function save(
  { store }: NamingContext,
  target: string,
  images: { readonly named: NamedImage; readonly former: NamedImage } | null,
): Promise<Outcome<unknown>> {
  const next = images && { schema: 'idunn.promoted-image/v1', target, ...images };
  const result = await store.commit({ mutations: [{ key: keyOfPromotedImage(target), expect: 'any', next }] });
  if (result.kind === 'committed') return ok(null);
  return refused(refusal('store-write-failed', `The image of ${target} could not be recorded.`));
}
