// A pull moves Docker's tag before Idunn can note that the new image is its own. Meanwhile the tag looks as if the user
// had moved it, and `idunn up` would deploy that image.
import { imageName } from '@idunn/kernel/dockerfile';
import type { ComposeContext } from '../context.ts';

type Machine = Pick<ComposeContext, 'engine'>;

/** The references of the running pulls. A reference is there once for each pull. */
const running = new WeakMap<Machine['engine'], string[]>();

const referenceOf = (name: string): string => imageName(name)?.reference ?? name;

export async function whilePulling<T>({ engine }: Machine, name: string, pull: () => Promise<T>): Promise<T> {
  const references = running.get(engine) ?? [];
  running.set(engine, references);
  references.push(referenceOf(name));
  try {
    return await pull();
  } finally {
    references.splice(references.indexOf(referenceOf(name)), 1);
  }
}

export const isBeingPulled = ({ engine }: Machine, name: string): boolean =>
  running.get(engine)?.includes(referenceOf(name)) === true;
