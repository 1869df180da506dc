// What `idunn up` does for a Compose project before and after it asks for the deployment.
import { type Answer, answered, declined } from '@idunn/client';
import type { Context } from '../context.ts';
import { meaningOfName, type NameMeaning } from './name-meaning.ts';
import { type ProjectOptions, SETTINGS } from './options.ts';
import { dialogueOf } from './questions.ts';

export interface EnteredProject {
  readonly meaning: NameMeaning;
  /** The commit to deploy, if it has already been pushed. */
  readonly commit?: string;
}

/** Writes the binding of a new project, or applies the options to one that exists. Other services pass untouched. */
export async function enterProject(
  context: Context,
  target: string,
  options: ProjectOptions,
): Promise<Answer<EnteredProject>> {
  const meaning = await meaningOfName(context, target, options);
  if (meaning.kind === 'new') {
    const { beginProject } = await import('./begin.ts');
    const commit = await beginProject(context, target, meaning, options);
    return commit.ok ? answered({ meaning, commit: commit.value }) : commit;
  }

  if (options.namedAfterFolder && meaning.kind !== 'own') {
    const reason = `a service has this folder’s name, ${target}, and Idunn cannot tell that it comes from here`;
    const status = await context.client.status(target);
    const remedy = `If it does, run idunn up ${target}. If not, choose another name: idunn up NAME`;
    return status.ok ? declined('init-exists', reason, remedy) : status;
  }
  if (meaning.kind === 'own' && (await meaning.clone.service()) === null) {
    await meaning.clone.rememberService(meaning.clone.prefix || '.', target);
  }

  if (SETTINGS.every((name) => options[name] === undefined)) return answered({ meaning });
  // Send the files before changing the settings, so that the binding never names a file that the server lacks.
  const sent = await sendNamedFiles(context, target, meaning, options);
  if (sent?.ok === false) return sent;
  const applied = await (await import('./settings.ts')).applySettings(context, target, options, meaning);
  return applied.ok ? answered({ meaning, ...(sent && { commit: sent.value }) }) : applied;
}

/** Sends the files that `--compose` names in a plain folder. Returns `null` in any other case. */
async function sendNamedFiles(
  context: Context,
  target: string,
  meaning: NameMeaning,
  options: ProjectOptions,
): Promise<Answer<string> | null> {
  if (meaning.kind !== 'own' || !meaning.clone.isFolder || options.compose === undefined) return null;
  const [{ namedFiles }, { sendFolder }] = [await import('./files.ts'), await import('./folder/send.ts')];
  const named = await namedFiles(meaning.clone, context.environment.directory, options.compose);
  const dialogue = dialogueOf(context.environment, options);
  return named.ok ? sendFolder(context, target, meaning.clone, { dialogue, named: named.value }) : named;
}

/** The refusals that can be resolved by asking the operator for grants or values. */
export const LACKS_ANSWERS: ReadonlySet<string | undefined> = new Set(['compose-not-granted', 'compose-invalid']);
