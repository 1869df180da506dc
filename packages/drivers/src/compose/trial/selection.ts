// Chooses which services of a project start on a copy. Pure.
import type { ComposeModel } from '../model.ts';
import { withDependencies, withoutServices } from './services.ts';

const MIB = 1_024 ** 2;
/**
 * `assumedBytes` is the estimate for a service that is not running now. `reserveBytes` of memory must stay free, which
 * is a little more than the minimum for background work.
 */
const MEMORY = { assumedBytes: 48 * MIB, perContainerBytes: 8 * MIB, reserveBytes: 128 * MIB } as const;

/** Maps each service that is left out to the reason. `unfit` means that even its live version fails on a copy. */
export type LeftOut = ReadonlyMap<string, 'memory' | 'unfit'>;

export interface ProjectShape {
  readonly model: ComposeModel;
  /** The service behind the first website, and those behind the further ones. */
  readonly website: string | null;
  readonly further?: readonly string[];
  /** The services that the deployment replaces or adds. */
  readonly changed: readonly string[];
}

/** Whether the service can be left out too. The first website must remain or, without one, some service. */
export function isDispensable({ model, website }: ProjectShape, leftOut: LeftOut, service: string): boolean {
  const rest = withoutServices(model, [...leftOut.keys(), service]).services;
  return (
    service in model.services &&
    !leftOut.has(service) &&
    (website === null ? Object.keys(rest).length > 0 : website in rest)
  );
}

/** Leaves out these services too, and those that need them. */
export function leavingOut(
  { model }: ProjectShape,
  leftOut: LeftOut,
  services: readonly string[],
  why: 'memory' | 'unfit',
): LeftOut {
  const rest = withoutServices(model, [...leftOut.keys(), ...services]).services;
  const gone = Object.keys(model.services).filter((name) => !(name in rest));
  return new Map(gone.map((name) => [name, leftOut.get(name) ?? why]));
}

/** Leaves out the services that an earlier rehearsal found unfit, as far as the rest can do without them. */
export const withoutUnfit = (shape: ProjectShape, unfit: readonly string[], already: LeftOut = new Map()): LeftOut =>
  unfit.reduce<LeftOut>(
    (leftOut, name) => (isDispensable(shape, leftOut, name) ? leavingOut(shape, leftOut, [name], 'unfit') : leftOut),
    already,
  );

/**
 * Lists ever smaller selections: all services, the websites and the changed services, the websites alone, and at last
 * only the first website and the changed ones. Each selection keeps the dependencies of its services.
 */
export function choicesOf(shape: ProjectShape, leftOut: LeftOut): readonly LeftOut[] {
  const { model, website, further = [], changed } = shape;
  const all = Object.keys(model.services);
  const front = website === null ? [] : [website];
  const changedWebsites = further.filter((name) => changed.includes(name));
  const selections = [[...further, ...changed], further, changedWebsites];
  const smaller = selections.map((wanted) => {
    const needed = withDependencies(model, [...front, ...wanted]);
    const others = all.filter((name) => !needed.has(name));
    return leavingOut(shape, leftOut, others, 'memory');
  });
  const choices = [leftOut, ...smaller].filter(({ size }) => size < all.length);
  return choices.filter(({ size }, at) => size !== choices[at - 1]?.size);
}

/**
 * The largest choice that fits in memory, by the bytes that the live services use. If none fits, returns the reason as
 * a string.
 */
export function fitting(
  shape: ProjectShape,
  leftOut: LeftOut,
  live: ReadonlyMap<string, number>,
  freeBytes: number,
): LeftOut | string {
  const bytesOf = (name: string): number => (live.get(name) ?? MEMORY.assumedBytes) + MEMORY.perContainerBytes;
  const needOf = (choice: LeftOut): number =>
    Object.keys(shape.model.services).reduce((sum, name) => sum + (choice.has(name) ? 0 : bytesOf(name)), 0);
  const choices = choicesOf(shape, leftOut);
  const spareBytes = Math.max(0, freeBytes - MEMORY.reserveBytes);
  const [needs, spare] = [needOf(choices.at(-1) ?? leftOut), spareBytes].map((bytes) => Math.round(bytes / MIB));
  return (
    choices.find((choice) => needOf(choice) <= spareBytes) ??
    `a copy needs about ${needs} MiB of memory, and the machine can spare ${spare} MiB`
  );
}

/** One phrase for each service, such as `worker (for lack of memory)`. */
export const describeLeftOut = (leftOut: LeftOut): readonly string[] =>
  [...leftOut].map(([name, why]) => `${name} (${why === 'memory' ? 'for lack of memory' : 'it cannot run on a copy'})`);
