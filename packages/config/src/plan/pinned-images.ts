// Decides which exact images a Compose project's plan pins for its tags, and which pins later plans keep.

import { digestJson } from '@idunn/kernel';
import type { BuildChoices } from '../model/build-choices.ts';
import type { AnyPlan } from '../model/site.ts';
import { codeVersionOf, commitOfVersion, markOfVersion, projectOf } from '../traits.ts';

type Project = NonNullable<ReturnType<typeof projectOf>>;
type Pins = Readonly<Record<string, string>>;

const MARK_DIGITS = 12;

export const codeVersionOfPlan = ({ source, launch }: AnyPlan): string =>
  codeVersionOf({ revision: source.commit, imagesMark: projectOf(launch)?.imagesMark });

/**
 * Adds the pinned images to a plan. An update or a restore does not move the container engine's tags, so its plan names
 * the images by digest. Later plans keep these pins, or they would run other images on the data. `--no-cache` pulls
 * every tag anew, and needs no pins.
 */
export function withPinnedImages<P extends AnyPlan>(plan: P, choices: BuildChoices, served: AnyPlan | null): P {
  const project = projectOf(plan.launch);
  if (project === null) return plan;
  const { commit } = plan.source;
  const before = choices.clearCache === undefined ? projectOf(served?.launch) : null;
  const restored = choices.restored && commitOfVersion(choices.restored.version) === commit ? choices.restored : null;
  const chosen = { ...(restored && byTag(project, restored.images)), ...choices.images };
  const pinnedImages = { ...(before && keptPins(before, project)), ...project.pinnedImages, ...chosen };
  const stillFresh = served?.source.commit === commit ? (before?.freshPins ?? []) : [];
  const freshPins = [...new Set([...stillFresh, ...(project.freshPins ?? []), ...Object.keys(chosen)])];
  // A preview has only production's pins, so that each ends when production's does.
  const hasOwnPins = plan.previewOf === undefined && Object.keys(pinnedImages).length > 0;
  const pinned = hasOwnPins ? { ...project, pinnedImages, freshPins } : project;

  // Restored images keep the mark that they had, though they may not have been pinned then.
  const inherited = before !== null && sourcesOf(before) === sourcesOf(pinned) ? before.imagesMark : undefined;
  const known = restored === null ? inherited : markOfVersion(restored.version);
  // What follows the `+` only marks new values of secrets.
  const clearedBy = choices.clearCache ?? served?.cacheClearedBy?.split('+')[0] ?? '';
  const imagesMark =
    choices.promoted?.build.slice(-MARK_DIGITS) ??
    known ??
    digestJson([sourcesOf(pinned), clearedBy]).slice(-MARK_DIGITS);
  return { ...plan, launch: { ...plan.launch, manager: { ...pinned, imagesMark } } };
}

/** A preview or a staging runs production's images, for the tags that both name. The engine's tags may be older. */
export function withPinsOf<P extends AnyPlan>(plan: P, production: AnyPlan | undefined): P {
  const project = projectOf(plan.launch);
  const { pinnedImages, freshPins = [] } = projectOf(production?.launch) ?? {};
  if (project === null || pinnedImages === undefined) return plan;
  return { ...plan, launch: { ...plan.launch, manager: { ...project, pinnedImages, freshPins } } };
}

function byTag({ services }: Project, byService: Pins): Pins {
  const pins = Object.entries(byService).flatMap(([service, digest]) => {
    const tag = services.find(({ name }) => name === service)?.image;
    return tag ? [[tag, digest] as const] : [];
  });
  return Object.fromEntries(pins);
}

/**
 * The pins that the next plan keeps. A pin ends when its services get another tag, but not when they are switched off.
 */
function keptPins(before: Project, { services }: Project): Pins {
  const isReplaced = (tag: string): boolean =>
    services.every(({ image }) => image !== tag) &&
    before.services.some((old) => old.image === tag && services.some(({ name }) => name === old.name));
  return Object.fromEntries(Object.entries(before.pinnedImages ?? {}).filter(([tag]) => !isReplaced(tag)));
}

function sourcesOf({ services, pinnedImages = {} }: Project): string {
  const pins = new Map(Object.entries(pinnedImages));
  return services.flatMap(({ image }) => (image === null ? [] : (pins.get(image) ?? image))).join(' ');
}
