// Compares what Compose makes of the user's folder with what the server will run, and stores each difference or asks.
import { join, posix, relative, resolve } from 'node:path';
import { type Answer, answered, declined, type RefusalAnswer } from '@idunn/client';
import { besideProject, fingerprintOf, type ProjectVariables, readEnvFile, readProjectIn } from '@idunn/init';
import { asking, messageOf, type Question, unanswered } from '@idunn/kernel';
import type { Context } from '../../context.ts';
import type { ProjectClone } from '../../edge/project-clone.ts';
import { askConsent } from '../../follow/consent.ts';
import { someFiles } from '../../render/format.ts';
import { printLines } from '../../render/print.ts';
import { isWithin } from '../folder/collect.ts';
import type { ProjectOptions } from '../options.ts';
import { commandWith, type Dialogue, dialogueOf } from '../questions.ts';
import { offerUpload } from '../values.ts';
import { dataPaths } from './data.ts';
import { fileInput, fileInputs } from './files.ts';
import { type FolderComparison, WorkFolder } from './folder.ts';
import { gitInputs, withoutLfs } from './git.ts';
import { type FolderInput, type InputVerdict, verdictOn } from './input.ts';
import { openMemory, seenBeforeStoring } from './memory.ts';
import { modeInputs } from './modes.ts';
import { questionAboutData, questionAboutPointers, questionAboutUnread, questionsAbout } from './questions.ts';
import { renderDifferences, renderStored, renderUnencrypted } from './render.ts';
import { composeFilesInput, localFiles, profileInputs, profilesIn, serverFiles, shellInputs } from './settings.ts';
import { storeChanges } from './store.ts';
import { envInputs } from './variables.ts';

interface Request {
  readonly context: Context;
  readonly target: string;
  readonly clone: ProjectClone;
  readonly options: ProjectOptions;
  /** What this `up` deploys. */
  readonly ref?: string | null;
  /** Only at a first `up`: the user's answer for each file that was offered. This comparison adds to it. */
  readonly uploadAnswers?: Map<string, boolean>;
  /** Only at a first `up` in a folder on the project's own machine: says how to bring that folder's data along. */
  readonly toBringData?: string | undefined;
}

type Basis = Omit<FolderComparison, 'project' | 'reading' | 'dotEnv'>;

/** Returns the env files that it has dealt with. */
export async function compareFolder(request: Request): Promise<Answer<readonly string[]>> {
  const { context, target, clone, options, uploadAnswers } = request;
  const { environment, client } = context;
  const memory = await openMemory(context, target, clone.top);
  const [server, tracked] = await Promise.all([client.projectInputs(target, { salt: memory.salt }), clone.tracked()]);
  if (!server.ok) {
    // A restricted key, a tenant and an older daemon cannot compare.
    const untracked = options.store || context.json ? [] : await clone.uncommitted();
    if (untracked.length > 0) printLines(environment.err, [`Not committed, so not deployed: ${someFiles(untracked)}.`]);
    return options.store ? server : answered([]);
  }

  const basis: Basis = {
    target,
    folder: new WorkFolder(clone.top, tracked, environment.home),
    server: server.value,
    seen: uploadAnswers === undefined ? seenBeforeStoring(memory) : {},
    isFirst: uploadAnswers !== undefined,
    fingerprint: (value) => fingerprintOf(memory.salt, value),
    typed: (path) => relative(environment.directory, join(clone.top, path)).replaceAll('\\', '/') || '.',
  };
  const chosen = (options.store ?? []).map(
    (path) => relative(clone.top, resolve(environment.directory, path)).replaceAll('\\', '/') || '.',
  );
  const dialogue = dialogueOf(environment, options);
  const listed = await listInputs(request, basis, chosen, dialogue);
  if (!listed.ok || listed.value === null) return listed.ok ? answered([]) : listed;
  const { comparison, env, refused } = listed.value;

  // A take-over gets its files and owners from the old project, because those fit its data.
  const isTakeOver = uploadAnswers !== undefined && server.value.takesOver;
  const suppliedBefore = uploadAnswers === undefined ? memory.supplied : isTakeOver ? [] : ['.'];
  const inputs = listed.value.inputs.map((input) => namedUnlessSupplied(input, suppliedBefore));
  // What the server has kept of an unconfirmed `up` counts as seen.
  const kept = inputs.flatMap(({ key, there }) =>
    !basis.isFirst && there === memory.seen?.[key] ? [[key, there]] : [],
  );
  const seen = basis.seen && { ...basis.seen, ...Object.fromEntries(kept) };
  const judged = isTakeOver
    ? answered(new Map<FolderInput, InputVerdict>())
    : judge({ ...basis, seen }, inputs, chosen);
  if (!judged.ok) return judged;
  const having = (verdict: InputVerdict) => inputs.filter((input) => judged.value.get(input) === verdict);
  const toStore = (paths: readonly string[]) =>
    commandWith(
      environment,
      paths.flatMap((path) => ['--store', basis.typed(path)]),
    );

  const { toBringData } = request;
  const data = toBringData === undefined || isTakeOver ? [] : dataPaths(comparison, having('new'));
  const withoutData = data.map((path) => questionAboutData(target, path));
  const startsEmpty = await needConsent(request, basis, withoutData, toBringData);
  if (!startsEmpty.ok) return startsEmpty;

  const fresh = having('new').filter(({ key }) => key !== refused);
  const consent = await needConsent(request, basis, questionsAbout(fresh, [...fresh, ...having('known')], toStore));
  if (!consent.ok) return consent;
  const unwanted = await offerToStore(request, having('store'), chosen, dialogue);
  if (!unwanted.ok) return unwanted;
  for (const input of unwanted.value) judged.value.set(input, 'new');
  const changes = having('store').flatMap((input) => input.changes);
  const stored =
    changes.length === 0 ? null : await storeChanges({ context, target }, server.value, env.files, changes);
  if (stored?.ok === false) return stored;

  printLines(environment.err, [
    ...renderUnencrypted(having('store')),
    ...renderDifferences(having('new'), having('known'), toStore),
  ]);
  const remembered = inputs.flatMap((input) => {
    const isOpen = consent.value === 'postponed' && fresh.includes(input);
    const fingerprint = isOpen ? basis.seen?.[input.key] : input.here;
    return fingerprint ? [[input.key, fingerprint]] : [];
  });
  await memory.save({
    seen: Object.fromEntries(remembered),
    replaced: Object.fromEntries(basis.isFirst ? [] : having('store').map(({ key, there }) => [key, there])),
    supplied: [...new Set([...suppliedBefore, ...chosen])],
  });
  return answered(isTakeOver ? [] : env.paths);
}

/**
 * Refuses while a question is open. No question keeps a site down, so `up` after `down` asks none. Neither does a
 * staging, because the answer would be to give it production's secrets.
 */
async function needConsent(
  { context, target, options, ref }: Request,
  { server }: Basis,
  questions: readonly Question[],
  otherwise?: string,
): Promise<Answer<'given' | 'postponed'>> {
  const open = unanswered(questions, [...(server.accept ?? []), ...(options.accept ?? [])]);
  if (open.length === 0 || server.isStaging) return answered('given');
  const status = ref ? await context.client.status(target) : null;
  if (status?.ok && status.value.targets[0]?.down?.revision === ref) return answered('postponed');
  // `askConsent` shows the dangers of several questions itself.
  const dangers = open.length === 1 ? open.map(({ danger }) => danger) : [];
  const dialogue = dialogueOf(context.environment, options);
  if (dialogue?.isScript === false) dialogue.say(...dangers, ...(otherwise === undefined ? [] : [otherwise]));
  const given = await askConsent(context, open, options);
  if (given === null)
    return {
      ok: false,
      refusal: asking('compose-invalid', open, otherwise === undefined ? {} : { otherwise }) as RefusalAnswer,
    };
  options.onConsent?.(given);
  return answered('given');
}

/** Only the folder that supplied a path may change it by itself. Another clone may have values for development. */
function namedUnlessSupplied(input: FolderInput, supplied: readonly string[]): FolderInput {
  const isSupplied = supplied.some((root) => isWithin(input.path ?? '.', root));
  return input.handling === 'store' && !isSupplied ? { ...input, handling: 'name' } : input;
}

/** Reads the folder. The answer is `null` if Idunn's reader cannot, and the deployment may go on all the same. */
async function listInputs(request: Request, basis: Basis, chosen: readonly string[], dialogue: Dialogue | null) {
  const { context, target, clone, options } = request;
  const { environment, client } = context;
  const uncommitted = await clone.uncommitted();
  let found: ReturnType<typeof readInputs>;
  /** The key of an input that the user has just said no to. */
  let refused: string | undefined;
  try {
    found = readInputs(request, basis, { uncommitted, chosen }, (paths) => paths.some((path) => chosen.includes(path)));
    const offer = found.inputs.find(({ key, handling }) => key === 'compose files' && handling === 'ask');
    if (offer !== undefined && dialogue !== null && verdictOn(offer, basis.seen) === 'new') {
      const agreed = await dialogue.confirm(`Git does not track ${offer.label}. Is it meant for the server?`, false);
      if (!agreed.ok) return agreed;
      if (agreed.value) found = readInputs(request, basis, { uncommitted, chosen }, () => true);
      else if (!dialogue.isScript) refused = offer.key;
    }
  } catch (error) {
    const reason = `Idunn cannot compare this folder with the server: ${messageOf(error)}`;
    if (options.store !== undefined) return declined('compose-invalid', reason, 'Correct that, and try again.');
    const untracked = basis.folder.isPlain ? [] : [...basis.folder.untrackedAt('.')];
    const questions = untracked.length === 0 ? [] : [questionAboutUnread(reason, untracked)];
    const consent = await needConsent(request, basis, questions);
    return consent.ok ? answered(null) : consent;
  }

  const git = await gitInputs(found.comparison, clone);
  if (git.usedLfsFiles.length > 0) {
    const reason = `the project uses ${someFiles(git.usedLfsFiles)}, of which the commit has only Git LFS pointers`;
    const remedy = `Commit the files themselves: ${withoutLfs(found.comparison, git.usedLfsFiles)}`;
    if (!basis.server.keepsLfsPointers) return declined('source-lfs-pointers', reason, remedy);
    // Idunn itself allows pointers while the project uses none, so that setting is no consent.
    const consent = await needConsent(request, basis, [questionAboutPointers(git.usedLfsFiles, remedy)]);
    if (!consent.ok) return consent;
    printLines(environment.err, [`warning: ${reason}. ${remedy}`]);
  } else if (git.hasLfsFiles && !basis.server.keepsLfsPointers) {
    const kept = await client.changeProject(target, { keepsLfsPointers: true });
    if (!kept.ok) return kept;
  }
  return answered({ ...found, inputs: [...found.inputs, ...git.inputs], refused });
}

/** `adds` says whether the server is to run these untracked compose files too. Throws for a malformed file. */
function readInputs(
  { context: { environment }, clone, options }: Request,
  basis: Basis,
  { uncommitted, chosen }: Readonly<Record<'uncommitted' | 'chosen', readonly string[]>>,
  adds: (untracked: readonly string[]) => boolean,
) {
  const { folder, server } = basis;
  const variablesOf = (path: string): ProjectVariables => readEnvFile(path, folder.text(path) ?? '');
  const filesIn = (directory: string, list: string | undefined): readonly string[] =>
    (list?.split(/[:;]/) ?? []).filter(Boolean).map((path) => posix.join(directory, path));
  const committedList = folder.tracks('.env') ? variablesOf('.env').get('COMPOSE_FILE') : undefined;
  const running = serverFiles(folder, server, filesIn('.', committedList));
  const list =
    environment.variable('COMPOSE_FILE') ?? variablesOf(posix.join(clone.prefix, '.env')).get('COMPOSE_FILE');
  const local = localFiles(folder, running, options.compose === undefined ? filesIn(clone.prefix, list) : []);
  const choice = composeFilesInput(basis, running.files, local);
  const untracked = local.filter((path) => !folder.tracks(path));
  const isAdded = choice.handling === 'ask' && adds(untracked);
  const project = { ...running, files: isAdded ? local : running.files.filter((path) => folder.status(path) !== null) };

  const dotEnvPath = besideProject(project, '.env');
  const dotEnv = variablesOf(dotEnvPath);
  const implied = folder.tracks(dotEnvPath) ? profilesIn(dotEnv.get('COMPOSE_PROFILES')) : [];
  const chosenProfiles = environment.variable('COMPOSE_PROFILES') ?? dotEnv.get('COMPOSE_PROFILES');
  const profiles = project.dockerfile === undefined ? profilesIn(chosenProfiles) : [];
  const base = new Map([['COMPOSE_PROFILES', [...server.profiles, ...implied, ...profiles].join(',')]]);
  const reading = readProjectIn(project, (path) => folder.text(path), base);
  const comparison: FolderComparison = { ...basis, project, reading, dotEnv };

  const env = envInputs(comparison);
  const added = isAdded ? untracked : [];
  const files = fileInputs(comparison, [...env.paths, ...added], uncommitted);
  const uploads = files
    .filter(({ path = '', handling }) => handling === 'store' || chosen.some((root) => isWithin(path, root)))
    .flatMap(({ changes }) => changes.flatMap((one) => (one.kind === 'file' && one.bytes !== null ? one.path : [])));
  const isTyped = environment.variable('COMPOSE_PROFILES') !== undefined && options.yes === true;
  const inputs: readonly FolderInput[] = [
    isAdded ? { ...choice, isChosen: true } : choice,
    ...added.map((path) => ({ ...fileInput(comparison, path, 'store'), isChosen: true })),
    ...profileInputs(comparison, profiles, implied).map((input) => ({ ...input, isChosen: isTyped })),
    ...env.inputs,
    ...files,
    ...modeInputs(comparison, uploads, environment.isLinux),
    ...shellInputs(comparison, (name) => environment.variable(name), base),
  ];
  return { comparison, env, inputs };
}

const selects = (root: string, { path, changes }: FolderInput): boolean =>
  path !== undefined && changes.length > 0 && isWithin(path, root);

const isChosen = (input: FolderInput, chosen: readonly string[]): boolean =>
  input.isChosen === true || chosen.some((root) => selects(root, input));

/** `chosen` has the paths of `--store`. */
function judge(
  { seen, isFirst }: Basis,
  inputs: readonly FolderInput[],
  chosen: readonly string[],
): Answer<Map<FolderInput, InputVerdict>> {
  const unknown = chosen.find((root) => !inputs.some((input) => selects(root, input)));
  if (unknown !== undefined) {
    const reason = `Idunn has nothing to store for ${unknown}: it is tracked, unused, or data`;
    return declined('request-invalid', reason, 'Run the command without --store. It names what differs.');
  }

  const verdicts = new Map<FolderInput, InputVerdict>();
  for (const input of inputs) {
    const verdict = verdictOn(input, seen);
    // At a first `up`, the server has another value only because the user typed it.
    const isTyped = isFirst && input.key.startsWith('variable ') && verdict === 'new';
    verdicts.set(input, verdict === 'same' || isTyped ? 'same' : isChosen(input, chosen) ? 'store' : verdict);
  }
  return answered(verdicts);
}

/** Lets a user at a terminal decline to store these inputs, and returns the declined ones. */
async function offerToStore(
  { context, clone, uploadAnswers }: Request,
  inputs: readonly FolderInput[],
  chosen: readonly string[],
  dialogue: Dialogue | null,
): Promise<Answer<readonly FolderInput[]>> {
  const stored = inputs.filter((input) => input.handling !== 'quiet');
  const offered = stored.filter((input) => !isChosen(input, chosen));
  const answers = uploadAnswers ?? new Map<string, boolean>();
  const paths = [...new Set(offered.map(({ path, label }) => path ?? label))].filter((path) => !answers.has(path));
  if (dialogue !== null && paths.length > 0) {
    const agreed = uploadAnswers
      ? await offerUpload({ dialogue, clone }, paths, answers)
      : await dialogue.confirm(
          `Changed outside Git: ${someFiles(offered.map(({ label }) => label))}. Store that?`,
          true,
        );
    if (!agreed.ok) return agreed;
    for (const path of paths) answers.set(path, agreed.value);
  }
  const unwanted = offered.filter((input) => answers.get(input.path ?? input.label) === false);
  const isTold = (input: FolderInput): boolean => uploadAnswers === undefined || isChosen(input, chosen);
  const accepted = stored.filter((input) => !unwanted.includes(input) && isTold(input));
  if (!context.json) printLines(context.environment.err, renderStored(accepted));
  return answered(unwanted);
}
