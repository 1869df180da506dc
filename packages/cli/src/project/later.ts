import { type Answer, answered } from '@idunn/client';
import type { Context } from '../context.ts';
import { shareAgreed } from '../links/apply.ts';
import { grantForDeployment } from '../machines/grant.ts';
import { askGrants } from './grants.ts';
import type { NameMeaning } from './name-meaning.ts';
import type { ProjectOptions } from './options.ts';
import { dialogueOf } from './questions.ts';
import { surveyWithValues } from './values.ts';

/**
 * After a commit was refused: asks for the values and grants that it lacks. Returns whether it lacked any, so that a
 * second attempt is worth making.
 */
export async function askForMore(
  context: Context,
  { target, ref }: { readonly target: string; readonly ref: string | null },
  meaning: NameMeaning,
  options: ProjectOptions,
): Promise<Answer<boolean>> {
  const dialogue = dialogueOf(context.environment, options);
  // This call fails for a tenant or a restricted key. The deployment's own refusal then stands.
  const firstSurvey = dialogue && (await context.client.surveyProject(target, { ref }));
  if (dialogue === null || firstSurvey?.ok !== true) return answered(false);

  const { neededGrants, missingFiles, unsetVariables } = firstSurvey.value;
  const lacksValues =
    unsetVariables.some((variable) => variable.required) || missingFiles.some(({ use }) => use !== 'env_file');
  if (!lacksValues && neededGrants.length === 0) return answered(false);

  const clone = meaning.kind === 'own' ? meaning.clone : null;
  // The env files were settled at the first `up`. Storing one again would undo each `idunn env set` since.
  const skippedEnvFiles = new Map(
    missingFiles.flatMap(({ path, use }) => (use === 'env_file' ? [[path, false] as const] : [])),
  );
  const survey = lacksValues
    ? await surveyWithValues({ context, target, dialogue, clone }, ref, new Map(), skippedEnvFiles)
    : firstSurvey;
  if (!survey.ok || survey.value.neededGrants.length === 0) return survey.ok ? answered(true) : survey;

  const grants = await askGrants(dialogue, survey.value, { question: 'Allow that, and deploy?', isFirst: false });
  if (!grants.ok) return grants;
  const changed = await context.client.changeProject(target, { grants: [...grants.value] });
  const linked = changed.ok ? await shareAgreed(context, { target, ref }, options, grants.value) : changed;
  const granted = linked.ok ? await grantForDeployment(context, [target], options) : linked;
  return granted.ok ? answered(true) : granted;
}
