// Asks, at planning, about the outside places that no backup would hold.
import type { ProjectOutline } from '@idunn/config';
import { consentTo, type Question } from '@idunn/kernel';
import { sizeText } from '@idunn/kernel/helper';
import type { ProjectOrder } from '@idunn/release';
import type { ComposeContext } from '../context.ts';
import { type ComposeModel, unescaped } from '../model.ts';
import { NO_ANSWER, NO_VOLUME } from './find.ts';
import { measureWithDu, type SurveyedPlace, surveyPlaces } from './survey.ts';

/** A question gives a size only if it can be had this quickly. */
const SIZE_LIMIT_MS = 5_000;

export async function storageQuestions(
  context: ComposeContext,
  { target, storage, takeOver }: ProjectOrder,
  { state, contract }: ProjectOutline,
  model: ComposeModel | null,
): Promise<Pick<ProjectOutline, 'unsaved'>> {
  if (storage === undefined || model === null) return {};
  const planned = { unprotected: state.unprotected, grants: contract.grants, readOnly: readOnlyVolumes(model) };
  const places = await surveyPlaces(context, { target, takeOver, ...storage, ...planned });
  const unsaved = await Promise.all(places.filter(needsConsent).map((place) => questionAbout(target, place)));
  return unsaved.length === 0 ? {} : { unsaved };
}

/** Without Docker or without its volume, the project does not start, and that failure says more. */
const needsConsent = ({ leftOut, isExcluded, sharedWith }: SurveyedPlace): boolean =>
  leftOut === undefined ? sharedWith.length > 0 : !isExcluded && leftOut !== NO_ANSWER && leftOut !== NO_VOLUME;

async function questionAbout(target: string, { name, path, leftOut, sharedWith }: SurveyedPlace): Promise<Question> {
  const bytes = await measureWithDu(path, 'bytes', SIZE_LIMIT_MS);
  const size = bytes === null ? 'size unknown' : sizeText(bytes);
  const because = leftOut ?? `is shared with ${sharedWith.join(', ')}`;
  const danger = `${target} writes to ${name} (${size}), and no backup would hold that: it ${because}.`;
  return { consent: consentTo('no-backup', name), danger };
}

function readOnlyVolumes({ services, volumes = {} }: ComposeModel): readonly string[] {
  const mounts = Object.values(services).flatMap((service) => service.volumes ?? []);
  return Object.entries(volumes)
    .filter(([key]) => !mounts.some(({ source, read_only: isReadOnly }) => source === key && isReadOnly !== true))
    .map(([key, { name = key }]) => unescaped(name));
}
