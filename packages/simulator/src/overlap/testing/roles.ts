import type { World } from '../../world/world.ts';

/** The activations whose services can write now. */
export const writing = (world: World): string[] =>
  world
    .databaseOf('app')
    .writers.filter(({ kind }) => kind === 'service')
    .map(({ of }) => of)
    .toSorted();

export const routed = (world: World): string[] =>
  (world.route('app')?.members ?? []).map(({ activation }) => activation).toSorted();

/** Whether the services of two builds could ever write at the same time. */
export function haveOverlapped(world: World): boolean {
  const open = new Set<string>();
  return world.ledger.of('role').some(({ role, step }) => {
    if (role.kind === 'service' && step === 'opened') open.add(role.of);
    if (role.kind === 'service' && step === 'locked-out') open.delete(role.of);
    return new Set([...open].flatMap((id) => world.processes.get(id)?.ref ?? [])).size > 1;
  });
}
