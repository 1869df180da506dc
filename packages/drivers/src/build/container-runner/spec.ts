import { join, relative } from 'node:path';
import type { ContainerGrant } from '@idunn/config';
import { covers, groupsOf, KILLED_FIRST, PLACES, type Shown } from '@idunn/system';
import { type ContainerSpec, confined } from '../../runtime/containers/index.ts';
import { ownNode } from '../../runtime/containers/own-node.ts';
import { egressShown, throughEgress } from '../bubblewrap/egress/inside.ts';
import type { Egress } from '../bubblewrap/egress/proxy.ts';
import { environmentInside, limitsBeside } from '../runner/confined.ts';
import type { StepContext } from '../runner/confinement.ts';
import { makeRecord } from './record.ts';

interface Surroundings extends Pick<ContainerSpec, 'Image' | 'User' | 'Labels'> {
  readonly egress: Egress | null;
  readonly hidden: readonly string[];
}

/** I11: from the recipe, only the step's arguments and directory enter this spec. */
export async function specOf(context: StepContext<ContainerGrant>, surroundings: Surroundings): Promise<ContainerSpec> {
  const { egress, hidden, ...named } = surroundings;
  const { grant, paths, tree, request } = context;
  const { devices = [] } = grant;
  const forwarder = egress === null ? { shown: [], words: [] } : forwarderIn(egress.socket);
  const view = grant.mounts.map((mount): Shown => ({ kind: 'read-only', ...mount }));
  const empty = await makeRecord(paths.root);
  const readOnly = [...view, ...(await covers(view, hidden)), ...forwarder.shown].flatMap((shown) =>
    shown.kind === 'link'
      ? []
      : { source: shown.kind === 'cover' ? empty[shown.what] : shown.source, destination: shown.destination },
  );
  const mounts = [
    { source: tree, destination: PLACES.tree, writable: true },
    { source: paths.home, destination: PLACES.home, writable: true },
    { source: paths.temporary, destination: PLACES.temporary, writable: true },
    { source: paths.inputs, destination: PLACES.inputs, writable: false },
    ...readOnly.map((mount) => ({ ...mount, writable: false })),
  ];
  return {
    ...named,
    // Setting an entry point makes the container ignore both the image's entry point and its command.
    Entrypoint: [...forwarder.words, context.program, ...request.step.argv.slice(1)],
    Env: Object.entries(environmentInside(context)).map(([name, value]) => `${name}=${value}`),
    WorkingDir: join(PLACES.tree, relative(tree, context.directory)),
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      ...confined({ network: 'none', mounts, devices, limits: limitsBeside(0, grant) }),
      // No tmpfs is mounted, because `/tmp` comes from the stage and must persist between steps.
      Tmpfs: {},
      OomScoreAdj: KILLED_FIRST,
      GroupAdd: (await groupsOf(devices)).map(String),
      // Turn off the container's log. Output may contain secrets, and could fill a disk while no daemon reads it.
      LogConfig: { Type: 'none' },
    },
  };
}

/** The sandbox's forwarder, with its Node mount replaced, because an image may lack the libraries that it needs. */
export function forwarderIn(socket: string): { readonly shown: readonly Shown[]; readonly words: readonly string[] } {
  const { words, mounts } = ownNode();
  const node = mounts.map(({ source, destination }): Shown => ({ kind: 'read-only', source, destination }));
  return { shown: [...node, ...egressShown(socket).slice(1)], words: [...words, ...throughEgress.slice(1)] };
}
