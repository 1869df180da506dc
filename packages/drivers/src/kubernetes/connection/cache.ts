import { labelOf } from '../names.ts';
import type { KubeObject } from '../objects.ts';
import type { KubeListing } from './api.ts';

/** The fleet's objects of one kind, as the last list and the watch since then show them. */
export class ObjectCache<T extends KubeObject> {
  /** The `resourceVersion` up to which every change is here. */
  version = '0';
  readonly #byName = new Map<string, T>();
  readonly #byTarget = new Map<string, Map<string, T>>();
  readonly #changed: (object: T) => void;

  constructor(changed: (object: T) => void) {
    this.#changed = changed;
  }

  get(name: string): T | undefined {
    return this.#byName.get(name);
  }

  all(): readonly T[] {
    return [...this.#byName.values()];
  }

  of(target: string, activation?: string, process?: string): readonly T[] {
    return [...(this.#byTarget.get(target)?.values() ?? [])]
      .filter((one) => activation === undefined || labelOf(one, 'activation') === activation)
      .filter((one) => process === undefined || labelOf(one, 'process') === process);
  }

  /** Replaces the cache's contents. Changes are reported only once the whole list is in place. */
  replace({ items, version }: KubeListing<T>): void {
    const names = new Set(items.map(({ metadata }) => metadata.name));
    const gone = this.all().filter(({ metadata }) => !names.has(metadata.name));
    const fresh = items.filter(({ metadata }) => {
      return this.get(metadata.name)?.metadata.resourceVersion !== metadata.resourceVersion;
    });
    for (const object of gone) this.#drop(object);
    for (const object of fresh) this.#put(object);
    this.version = version;
    for (const object of [...gone, ...fresh]) this.#changed(object);
  }

  hear(type: string, object: T): void {
    this.version = object.metadata.resourceVersion;
    if (type === 'BOOKMARK') return;
    if (type === 'DELETED') this.#drop(object);
    else this.#put(object);
    this.#changed(object);
  }

  #put(object: T): void {
    this.#drop(object);
    // Dropping this field saves about half of an object's size.
    Reflect.deleteProperty(object.metadata, 'managedFields');
    const target = labelOf(object, 'target');
    this.#byName.set(object.metadata.name, object);
    this.#byTarget.set(target, (this.#byTarget.get(target) ?? new Map<string, T>()).set(object.metadata.name, object));
  }

  #drop({ metadata: { name } }: T): void {
    const old = this.get(name);
    if (old !== undefined) this.#byTarget.get(labelOf(old, 'target'))?.delete(name);
    this.#byName.delete(name);
  }
}
