// The rules for a backup that came from a browser. It may hold only what the service itself could have written. Pure.
import { PROJECT_STORE, type StateContract, traitsOf } from '@idunn/config';
import type { Metadata } from '../exact/metadata.ts';
import { type ArchiveEntry, STATE } from './manifest.ts';

/**
 * The paths of a project's data that belong to its containers. The rest is Idunn's own, which root reads and writes by
 * name.
 */
const OF_CONTAINERS = new RegExp(`^${PROJECT_STORE.path}/(?:(?:volumes|outside)/[^/]+|files|beside|conflicts|plain)/`);
const HARMLESS_ATTRIBUTE = /^(?:user\.|system\.posix_acl_)/;
const SET_ID_BITS = 0o6000;

/** Whether an entry is a link or a pipe in a place where Idunn would follow it. */
export function isMisplaced({ path, type, linkname }: ArchiveEntry, state: StateContract): boolean {
  if (type === 'file' || type === 'directory') return false;
  const isOfService = (place: string): boolean =>
    traitsOf(state).keepsFileOwners
      ? OF_CONTAINERS.test(place)
      : state.stores.some((store) => store.kind === 'files' && place.startsWith(`${store.path}/`));
  return !isOfService(path) || (type === 'link' && !isOfService(linkname?.slice(STATE.length + 1) ?? ''));
}

/** Whether a file gives rights to whoever runs it. */
export const isPrivileged = ({ type }: ArchiveEntry, { mode, attributes }: Metadata): boolean =>
  type === 'file' && ((mode & SET_ID_BITS) !== 0 || attributes.has('security.capability'));

export const withoutPrivileges = ({ type }: ArchiveEntry, metadata: Metadata): Metadata => ({
  ...metadata,
  mode: type === 'directory' ? metadata.mode : metadata.mode & ~SET_ID_BITS,
  attributes: new Map([...metadata.attributes].filter(([name]) => HARMLESS_ATTRIBUTE.test(name))),
});
