// Decides which mounts of a compose service become stores, and warns about the other mounts.

import { posix } from 'node:path';
import { TEMPORARY_VOLUME } from '@idunn/kernel/dockerfile';
import { TOOL_CACHE } from '../declared/files.ts';
import { CODE, type Facts } from '../facts.ts';
import type { Doubt } from '../model.ts';
import { isWithin } from '../paths.ts';
import { gap, leftOut } from './gaps.ts';
import type { ComposeMount, ComposeService } from './service.ts';

const OF_THE_SYSTEM = /^\/(?:$|(?:etc|dev|proc|sys|run|var\/run|var\/log|lib|usr|var\/lib\/docker)(?:\/|$))/;
const FILE = /\w\.\w+$|\/\.(?:env|\w+rc|ht\w+)$|[a-z]file$/;
/** Matches the names of directories that hold data, even if Git tracks an initial database or a sample in them. */
const DATA = /[/_.-](?:data|db|databases?|sqlite|storage|state|uploads?|media|files|attachments|backups?)(?:\/|$)/;
const MOUNT = 'If it needs that, add a [[workload.mount]] to the binding, or copy the files into its image.';
const COPY =
  'Copy its files in (docs/guides/translate-compose.md), or write a [[workload.mount]] in place of the store.';

/** The committed files that a mount brings, without placeholders such as `.gitkeep`. */
function filesIn({ type, source }: ComposeMount, { tracked }: Facts): readonly string[] {
  const path = posix.join(source.text, '.');
  const inside = type === 'bind' ? tracked.filter((file) => path === '.' || isWithin(file, path)) : [];
  return inside.filter((file) => !posix.basename(file).startsWith('.'));
}

const holdsCode = (mount: ComposeMount, facts: Facts): boolean => filesIn(mount, facts).some((one) => CODE.test(one));

const isTemporary = ({ type, source, target }: ComposeMount): boolean =>
  type === 'tmpfs' || (source.shown === '' && (TEMPORARY_VOLUME.test(target) || TOOL_CACHE.test(target)));

/**
 * Whether a mount becomes a store. Volumes do, and so do directories that neither belong to the system nor are filled
 * by the repository.
 */
export function holdsData(mount: ComposeMount, facts: Facts): boolean {
  const { type, source, target, isReadOnly } = mount;
  if (isTemporary(mount) || TEMPORARY_VOLUME.test(target)) return false;
  if (type !== 'bind') return type === 'volume' && !(source.unset && FILE.test(target));
  if (isReadOnly || FILE.test(target) || source.text === '.') return false;
  if (DATA.test(target)) return !holdsCode(mount, facts);
  return filesIn(mount, facts).length === 0 && !FILE.test(source.text) && !OF_THE_SYSTEM.test(source.text);
}

export const mountGaps = ({ name, mounts, build }: ComposeService, facts: Facts): readonly Doubt[] =>
  mounts.flatMap((mount) => {
    const { type, source, target } = mount;
    const what = `${name}: ${source.shown || type} at ${target}`;
    if (isTemporary(mount)) return [];
    if (holdsData(mount, facts) && TOOL_CACHE.test(target))
      return gap(`${what} hides what later builds put there: is it only for development?`, 'If so, delete its store.');
    if (holdsData(mount, facts))
      return type === 'bind' || source.unset ? gap(`${what} becomes a store, which starts empty`, COPY) : [];
    if (source.text.endsWith('.sock')) {
      const remedy = 'If it manages containers, leave it to Compose.';
      return leftOut(`${what} is a socket of the machine, which init never grants`, remedy, true);
    }
    if (target === '/etc/localtime' || target === '/etc/timezone')
      return gap(`${what} is not mounted`, 'Set TZ with idunn env set.');
    if (build !== undefined && holdsCode(mount, facts)) {
      const remedy = 'Its Dockerfile must copy those files, and what it writes there is not kept.';
      return leftOut(`${what} is not mounted: is it only for development?`, remedy);
    }
    return leftOut(`${what} is not mounted`, MOUNT, !TEMPORARY_VOLUME.test(target));
  });

/** Warns of data that several services share. Each group is one Idunn service with its workers. */
export function sharedGaps(groups: readonly (readonly ComposeService[])[], facts: Facts): readonly Doubt[] {
  const sourcePath = ({ source }: ComposeMount): string => posix.join(source.shown, '.');
  const data = groups.flat().flatMap(({ mounts }) => mounts.filter((one) => one.source.shown && holdsData(one, facts)));
  return [...new Set(data.map(sourcePath))].flatMap((place) => {
    const mountsIt = ({ mounts }: ComposeService): boolean => mounts.some((one) => isWithin(place, sourcePath(one)));
    const names = groups.filter((group) => group.some(mountsIt)).map(([first]) => first?.name);
    const remedy =
      'If they exchange files, give each a writable [[workload.mount]] of one directory in place of its store.';
    return names.length < 2
      ? []
      : leftOut(`${names.join(' and ')} share ${place}, but a store belongs to one`, remedy, true);
  });
}
