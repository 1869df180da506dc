// A pull moves Docker's tag before Idunn can note that the new image is its own. Meanwhile the tag looks as if the user
// had moved it, and `idunn up` would deploy that image. No release lists the image yet, so it also looks unused.
import { imageName } from '@idunn/kernel/dockerfile';
import type { ComposeContext } from '../context.ts';

type Machine = Pick<ComposeContext, 'engine'>;

/** The references of the running pulls. A reference is there once for each pull. */
const running = new WeakMap<Machine['engine'], string[]>();
/** The latest removal of a pulled image. It never rejects. */
const removals = new WeakMap<Machine['engine'], Promise<unknown>>();

const referenceOf = (name: string): string => imageName(name)?.reference ?? name;

export async function whilePulling<T>({ engine }: Machine, name: string, pull: () => Promise<T>): Promise<T> {
  const references = running.get(engine) ?? [];
  running.set(engine, references);
  references.push(referenceOf(name));
  try {
    await removals.get(engine);
    return await pull();
  } finally {
    references.splice(references.indexOf(referenceOf(name)), 1);
  }
}

export const isBeingPulled = ({ engine }: Machine, name: string): boolean =>
  running.get(engine)?.includes(referenceOf(name)) === true;

/** Runs the removal of a pulled image, but not during any pull. A pull that begins meanwhile waits for it. */
export async function unlessPulling({ engine }: Machine, remove: () => Promise<void>): Promise<void> {
  if ((running.get(engine) ?? []).length > 0) return;
  const removal = remove();
  removals.set(engine, Promise.allSettled([removal]));
  await removal;
}
