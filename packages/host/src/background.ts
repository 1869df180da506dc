import { dirname } from 'node:path';
import type { AnyPlan } from '@idunn/config';
import { messageOf } from '@idunn/kernel';
import type { ReleaseService } from '@idunn/release';
import { createBackground, gaugesFor } from '@idunn/system';
import type { HostOptions } from './options.ts';

/** The folders of a first build do not exist yet, so their parents stand for their disks. */
const rootsOf = ({ roots }: AnyPlan): readonly string[] =>
  [roots?.output, roots?.release].flatMap((one) => (one ? dirname(one) : []));

/** Wraps builds as background work, which yields to the services. Also returns `inBackground` for other work. */
export function openBackground({ directories, clock, timers, warn }: HostOptions, releases: ReleaseService) {
  const { cache, state, releases: installed } = directories;
  const freeCaches = () => releases.freeCaches().catch((error: unknown) => warn('caches', messageOf(error)));
  const gaugesOf = (kind: string) => gaugesFor(kind === 'build' ? cache : state, installed);
  const inBackground = createBackground({ clock, timers, gaugesOf, freeCaches });
  const release: ReleaseService = {
    ...releases,
    freeCaches,
    materialize: (plan, signal, progress) =>
      inBackground('build', signal, (stop) => releases.materialize(plan, stop, progress), {
        directories: rootsOf(plan),
        progress,
      }),
    seal: (plan, signal, progress) =>
      inBackground('build', signal, (stop) => releases.seal(plan, stop, progress), {
        directories: rootsOf(plan),
        progress,
      }),
  };
  return { inBackground, release };
}
