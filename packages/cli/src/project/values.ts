// Supplies what a Compose project needs besides its commit: untracked local files, and values for unset variables.
import { isUtf8 } from 'node:buffer';
import { posix } from 'node:path';
import { type Answer, answered, type DeepReadonly, declined, type ProjectSurvey } from '@idunn/client';
import { isPlainValue, isStorable, type ProjectVariables, placeEnvFiles, readEnvFile, secretOfFile } from '@idunn/init';
import { messageOf } from '@idunn/kernel';
import { bareLine, SECRET_LIMIT_BYTES } from '@idunn/kernel/text';
import type { Context } from '../context.ts';
import type { ProjectClone } from '../edge/project-clone.ts';
import { readerIn } from '../edge/repository.ts';
import { plural, someFiles } from '../render/format.ts';
import { type Dialogue, stopped } from './questions.ts';

export type SurveyAnswer = DeepReadonly<ProjectSurvey>;

/** One run of the questions about a project. */
export interface Interview {
  readonly context: Context;
  readonly target: string;
  readonly dialogue: Dialogue;
  /** `null` if the commit does not come from this machine. */
  readonly clone: ProjectClone | null;
}

/**
 * Limits the rounds of questions. Several may be needed, because Compose stops at the first missing required variable.
 */
const ROUNDS_LIMIT = 64;
const VARIABLES_AT_ONCE = 256;
const FILE_LIMIT_BYTES = 1_048_576;
const EXAMPLE_SUFFIXES = ['.example', '.sample', '.template', '.dist'];

export const readIn = async (clone: ProjectClone | null, path: string): Promise<Buffer | null> =>
  clone && readerIn(clone.top)(path, FILE_LIMIT_BYTES);

export function variablesIn(path: string, bytes: Buffer, outer?: ProjectVariables): Answer<ProjectVariables> {
  try {
    if (!isUtf8(bytes) || bytes.includes(0)) throw new Error(`${path} is not UTF-8 text`);
    return answered(readEnvFile(path, bytes.toString(), outer));
  } catch (error) {
    return declined('secret-input-invalid', messageOf(error), `Correct ${path}, and run the command again.`);
  }
}

export async function storeVariables(
  { context, target }: Pick<Interview, 'context' | 'target'>,
  variables: ReadonlyMap<string, string | null>,
): Promise<Answer<unknown>> {
  const entries = [...variables].map(([name, value]) => ({ name, value }));
  for (let offset = 0; offset < entries.length; offset += VARIABLES_AT_ONCE) {
    const batch = entries.slice(offset, offset + VARIABLES_AT_ONCE);
    const plain = batch.filter(({ name, value }) => isPlainValue(name, value ?? '')).map(({ name }) => name);
    const saved = await context.client.changeVariables(target, { variables: batch, secret: true, plain });
    if (!saved.ok) return saved;
  }
  return answered(null);
}

/**
 * Asks whether untracked files may go to the server, and records the answer in `uploadAnswers`. After one yes, later
 * files are accepted without a question.
 */
export async function offerUpload(
  { dialogue, clone }: Pick<Interview, 'dialogue' | 'clone'>,
  paths: readonly string[],
  uploadAnswers: Map<string, boolean>,
): Promise<Answer<boolean>> {
  const names = paths.length > 2 ? someFiles(paths) : paths.join(' and ');
  const why = clone?.isFolder ? `The project uses ${names}` : `Git does not track ${names}`;
  const question = `${why}. Store such files on the server?`;
  const isDecided = dialogue.isScript || [...uploadAnswers.values()].includes(true);
  if (isDecided) dialogue.say(`Storing ${names}${clone?.isFolder ? '' : ', which Git does not track'}.`);
  const agreed = isDecided ? answered(true) : await dialogue.confirm(question, true);
  if (agreed.ok) for (const path of paths) uploadAnswers.set(path, agreed.value);
  return agreed;
}

/** If an example such as `.env.example` exists for a missing file, says that Idunn ignores it, and returns `true`. */
export async function tellExample({ dialogue, clone, target }: Omit<Interview, 'context'>, path: string) {
  for (const example of [
    ...EXAMPLE_SUFFIXES.map((suffix) => path + suffix),
    posix.join(posix.dirname(path), 'example.env'),
  ]) {
    if ((await readIn(clone, example)) === null) continue;
    dialogue.say(
      `There is no ${path}, and Idunn does not read ${example}.`,
      `If the app needs one of its variables, set it with idunn env set ${target} NAME=VALUE.`,
    );
    return true;
  }
  return false;
}

/**
 * Surveys the commit and supplies what is missing, until nothing more can be supplied. `storedVariables` has the
 * variables that were just stored. `uploadAnswers` has the user's answer for each file that was already offered.
 */
export async function surveyWithValues(
  interview: Interview,
  ref: string | null,
  storedVariables: Map<string, string>,
  uploadAnswers: Map<string, boolean>,
): Promise<Answer<SurveyAnswer>> {
  const { context, target } = interview;
  const [askedFiles, askedVariables] = [new Set<string>(), new Set<string>()];
  for (let round = 1; ; round++) {
    const survey = await context.client.surveyProject(target, { ref });
    if (!survey.ok || round === ROUNDS_LIMIT) return survey;

    const files = survey.value.missingFiles.filter(({ path }) => !askedFiles.has(path));
    // For a template, ask only for required variables. It has dozens of optional ones, which Coolify leaves empty.
    const wanted = survey.value.unsetVariables.filter(({ required }) => required || !survey.value.template);
    const unset = wanted.filter(({ name }) => !askedVariables.has(name));
    const supplied =
      files.length > 0
        ? await supplyFiles(interview, { ...survey.value, missingFiles: files }, storedVariables, uploadAnswers)
        : await askForVariables(interview, unset, storedVariables);
    if (!supplied.ok) return supplied;

    for (const { path } of files) askedFiles.add(path);
    if (files.length > 0) continue;
    for (const { name } of unset) askedVariables.add(name);
    if (!supplied.value) return survey;
  }
}

/** Asks for the unset variables, and stores the answers. Returns whether it stored anything. */
async function askForVariables(
  interview: Interview,
  unset: SurveyAnswer['unsetVariables'],
  storedVariables: Map<string, string>,
): Promise<Answer<boolean>> {
  const { dialogue, context } = interview;
  if (unset.length === 0) return answered(false);
  const required = unset.filter((variable) => variable.required).map(({ name }) => name);
  if (dialogue.isScript && required.length > 0) {
    const command = dialogue.commandWith(...required.flatMap((name) => ['--env', `${name}=VALUE`]));
    const remedy = interview.clone === null ? `Run: ${command}` : `Write the values into .env, or run: ${command}`;
    return declined('compose-invalid', `the project needs a value for ${required.join(', ')}`, remedy);
  }
  if (dialogue.isScript) {
    dialogue.say(`Not set, and so empty: ${unset.map(({ name }) => name).join(', ')}.`);
    return answered(false);
  }

  const typed = new Map<string, string>();
  for (const { name, required: isRequired } of unset) {
    const prompt = {
      text: `Value of ${name} (hidden${isRequired ? '' : ', may be empty'}): `,
      endsWith: 'line',
    } as const;
    const input = await context.environment.secretInput?.(prompt, SECRET_LIMIT_BYTES);
    if (!input) return stopped();
    const value = bareLine(input).toString();
    if (value === '' && isRequired) {
      return declined(
        'compose-invalid',
        `the project needs a value for ${name}`,
        'Run the command again, and type one.',
      );
    }
    // Do not store an empty answer, because some programs treat an empty variable differently from an unset one.
    if (value !== '' && isStorable(name, value)) typed.set(name, value);
  }

  for (const [name, value] of typed) storedVariables.set(name, value);
  const stored = await storeVariables(interview, typed);
  return stored.ok ? answered(typed.size > 0) : stored;
}

async function supplyFiles(
  interview: Interview,
  { missingFiles, files, oldProject }: SurveyAnswer,
  storedVariables: Map<string, string>,
  uploadAnswers: Map<string, boolean>,
): Promise<Answer<boolean>> {
  const { dialogue, clone, target } = interview;
  const untrackedFiles: UntrackedFile[] = [];
  for (const { path, use } of missingFiles) {
    const old = oldProject?.files[path];
    const content = old === undefined ? await readIn(clone, path) : Buffer.from(old, 'base64');
    const bytes = uploadAnswers.get(path) === false ? null : content;
    if (bytes !== null) untrackedFiles.push({ path, bytes, isEnvFile: use === 'env_file' });
    else if (use !== 'env_file') return lacksFile(path);
    else if (!uploadAnswers.has(path) && !(await tellExample(interview, path))) {
      dialogue.say(`There is no ${path}. Its containers get what you set with idunn env set ${target}.`);
    }
  }

  const notYetOffered = untrackedFiles.filter(({ path }) => !uploadAnswers.has(path));
  const agreed =
    notYetOffered.length === 0
      ? answered(true)
      : await offerUpload(
          interview,
          notYetOffered.map(({ path }) => path),
          uploadAnswers,
        );
  if (!agreed.ok) return agreed;
  const declinedFile = agreed.value ? undefined : notYetOffered.find(({ isEnvFile }) => !isEnvFile);
  if (declinedFile !== undefined) return lacksFile(declinedFile.path);

  const texts = await Promise.all(files.map(async (path) => String((await readIn(clone, path)) ?? '')));
  return storeFiles(
    interview,
    agreed.value ? untrackedFiles : untrackedFiles.filter((file) => !notYetOffered.includes(file)),
    storedVariables,
    texts.join('\n'),
  );
}

const lacksFile = (path: string): Answer<never> =>
  declined(
    'compose-invalid',
    `the project needs the file ${path}, which is neither committed nor stored`,
    'Put it there in your clone, run idunn up in that clone, and let it store the file.',
  );

interface UntrackedFile {
  readonly path: string;
  readonly bytes: Buffer;
  readonly isEnvFile: boolean;
}

async function storeFiles(
  interview: Interview,
  untrackedFiles: readonly UntrackedFile[],
  storedVariables: Map<string, string>,
  composeText: string,
): Promise<Answer<boolean>> {
  const { context, target, dialogue } = interview;
  const envFiles = [];
  for (const { path, bytes } of untrackedFiles.filter(({ isEnvFile }) => isEnvFile)) {
    const variables = variablesIn(path, bytes, storedVariables);
    if (!variables.ok) return variables;
    envFiles.push({ path, variables: variables.value });
  }

  const { variables, listed, whole } = placeEnvFiles(envFiles, storedVariables, composeText);
  const untracked = new Map<string, { secret: string } | { variables: string[] }>(
    Object.entries(listed).map(([path, names]) => [path, { variables: [...names] }]),
  );
  const secrets: { name: string; value: string }[] = [];
  for (const { path, bytes } of untrackedFiles.filter((one) => !one.isEnvFile || whole.includes(one.path))) {
    if (bytes.length > SECRET_LIMIT_BYTES) {
      const reason = `${path} has more than ${plural(SECRET_LIMIT_BYTES, 'byte')}, which is the limit of a secret`;
      return declined('secret-too-large', reason, 'Commit it, or mount it from a path on the server.');
    }
    const name = secretOfFile(
      path,
      secrets.map((one) => one.name),
    );
    // A secret cannot be empty, so an empty file is stored as an env file without variables.
    untracked.set(path, bytes.length === 0 ? { variables: [] } : { secret: name });
    if (bytes.length > 0) secrets.push({ name, value: bytes.toString('base64') });
    if (whole.includes(path))
      dialogue.say(`${path} is stored whole. To change it: idunn secret set ${target} ${name} < ${path}`);
  }

  for (const [name, value] of variables) storedVariables.set(name, value);
  // Name the secrets in the binding before storing them, so that discarding the draft also deletes them.
  const bindingChanged = await context.client.changeProject(target, { untracked: Object.fromEntries(untracked) });
  const stored =
    bindingChanged.ok && secrets.length > 0 ? await context.client.setSecrets(target, { secrets }) : bindingChanged;
  const saved = stored.ok ? await storeVariables(interview, variables) : stored;
  return saved.ok ? answered(true) : saved;
}
