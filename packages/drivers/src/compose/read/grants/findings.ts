// The types and rule builders with which each part of a compose file is checked for the grants that it needs.
import { resolve } from 'node:path';
import { holdsNoData } from '@idunn/kernel';
import { unescaped } from '../../model.ts';
import { placeOfPath } from '../../names.ts';
import type { Tracked } from '../tree.ts';

/** Something in a model that reaches the machine. */
export interface GrantNeed {
  readonly grant: string;
  /** A sentence without its full stop that says which part of the project asks for what. */
  readonly because: string;
  /** Other grants that allow it too. */
  readonly alternatives?: readonly string[];
  /** The project also runs without the grant. */
  readonly isOptional?: true;
  /** Set if the grant lets clients reach a container without passing the route (P6). */
  readonly bypassesRoute?: true;
  /** Where the grant lets containers keep data outside the state root. */
  readonly unprotected?: string;
}

/** A fault is a sentence about something that no grant allows. */
export type GrantFinding = GrantNeed | { readonly fault: string };

export type TrackedAt = (path: string) => Tracked;
export type ModelTable = Readonly<Record<string, unknown>>;
/** Judges the value of one key. `who` names what has the key, such as a service. */
export type GrantRule = (value: unknown, who: string, trackedAt: TrackedAt) => readonly GrantFinding[];
export type GrantRules = Readonly<Record<string, GrantRule>>;

/** The model's schema names few keys, so here any value may be of any type. */
export const tableOf = (value: unknown): ModelTable => Object(value) as ModelTable;
export const itemsOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);
export const textOf = (value: unknown): string =>
  typeof value === 'string' ? unescaped(value) : value === undefined || value === null ? '' : JSON.stringify(value);

/** Rules for keys that stay within the project, whatever their value. */
export const harmless = (keys: string): GrantRules =>
  Object.fromEntries(keys.split(/\s+/).map((key) => [key, () => []]));

const isEmpty = (value: unknown): boolean =>
  value === null ||
  value === undefined ||
  value === false ||
  value === '' ||
  (typeof value === 'object' && Object.keys(value).length === 0);

/**
 * Checks a table against the rules for its keys. A key without a rule needs a grant, because a later Compose may add
 * keys that reach anything (I11).
 */
export const byRules =
  (rules: GrantRules, prefix = ''): GrantRule =>
  (table, who, trackedAt) =>
    Object.entries(tableOf(table)).flatMap(([key, value]) => {
      if (key.startsWith('x-') || isEmpty(value)) return [];
      const rule = Object.hasOwn(rules, key) ? rules[key] : undefined;
      const because = `${who} sets ${prefix}${key}, whose reach Idunn cannot judge`;
      return rule?.(value, who, trackedAt) ?? [{ grant: `key:${prefix}${key}`, because }];
    });

export const each =
  (rule: GrantRule): GrantRule =>
  (values, ...rest) =>
    itemsOf(values).flatMap((value) => rule(value, ...rest));

/** A rule that needs the grant `KIND:VALUE`, unless the value is a usual one. */
export const named =
  (kind: string, does: string, usual = /^$/): GrantRule =>
  (value, who) =>
    usual.test(textOf(value))
      ? []
      : [{ grant: `${kind}:${textOf(value)}`, because: `${who} ${does} ${textOf(value)}` }];

/**
 * Refuses the labels by which Compose and Idunn find containers. A container could otherwise pose as another project's.
 */
export const labels: GrantRule = (value, who) =>
  Object.keys(tableOf(value))
    .filter((label) => /^(?:idunn|com\.docker\.compose)\./.test(label))
    .map((label) => ({ fault: `The label ${label} of ${who} belongs to Idunn or Compose.` }));

/** How a plan's `unprotected` names the storage of `volumes_from: [container:NAME]`. */
export const lentBy = (container: string): string => `the volumes of the container ${container}`;

const ENGINE_SOCKET = /\/(?:docker|containerd|podman)\.sock$/;

/** Judges a path that a container or a build gets to see. */
export function pathFindings(value: unknown, who: string, isWritable: boolean, trackedAt: TrackedAt): GrantFinding[] {
  const path = resolve('/', textOf(value));
  const place = placeOfPath(path);
  if (place.kind === 'beside') return [];
  if (place.kind === 'tree') {
    const fault = `${who} uses ${place.inTree}, where a link leads out of the repository.`;
    return trackedAt(place.inTree) === 'outside' ? [{ fault }] : [];
  }
  // Refuse `..`, because the kernel follows a link first, so the path could lead elsewhere than it seems to.
  if (textOf(value).split('/').includes('..'))
    return [{ fault: `${who} names a path of the machine with "..". Write it as ${path}.` }];
  // A grant covers only its exact path, because a container could plant a link below that path.
  const grant = `host-path:${path}`;
  // Docker's socket always needs the full grant, because a socket also works on a read-only mount.
  if (ENGINE_SOCKET.test(path))
    return [{ grant, because: `${who} mounts the engine’s socket, and so controls the whole machine` }];
  if (!isWritable)
    return [{ grant: `${grant}:ro`, alternatives: [grant], because: `${who} reads the machine’s ${path}` }];
  const because = `${who} reads and writes the machine’s ${path}`;
  return [holdsNoData(path) ? { grant, because } : { grant, because, unprotected: path }];
}
