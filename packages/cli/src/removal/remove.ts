import { type Answer, answered, type BackupAnswer, type Removal } from '@idunn/client';
import { asking, consentTo, DROPS_DATA, parseServer, type Question, refusal, SERVERS, unanswered } from '@idunn/kernel';
import { inexactValuesIn } from '@idunn/kernel/messages';
import { type AppPart, readParts } from '../apps/members.ts';
import { backUp, showBackup } from '../backups/backup.ts';
import { whyNoPlace } from '../backups/backup-place.ts';
import { type Context, openContext, refuse, withSuggestion } from '../context.ts';
import type { OperationOptions } from '../deploy/restart.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { askConsent } from '../follow/consent.ts';
import { run } from '../follow/submit.ts';
import { agrees, confirmName } from '../render/confirm.ts';
import { printJson, printLines } from '../render/print.ts';
import { keptOnServer, keptSecretLines, renderLeftovers, renderRemoval } from './render.ts';

export interface RemoveOptions extends OperationOptions {
  readonly confirm?: string;
  readonly deleteState?: boolean;
  /** If omitted, the user is asked. */
  readonly backup?: boolean;
  readonly backupTo?: string;
  readonly withParts?: true;
}

/**
 * `idunn remove TARGET`: lists what will remain, asks to confirm the name, offers a backup, and follows the removal.
 */
export async function remove(environment: Environment, target: string, options: RemoveOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const parts = await removableParts(context, target);
  if (parts.length === 0) return removeOne(context, target, options);

  const names = parts.map((part) => part.target).join(', ');
  const { withParts, confirm, deleteState } = options;
  const question = `${target} has the parts ${names}. Remove them too${deleteState ? ', and DELETE their data' : ''}?`;
  if (withParts ?? (confirm === undefined && (await agrees(environment, question)))) {
    return removeWithParts(context, target, parts, options);
  }

  const exit = await removeOne(context, target, options);
  if (exit === EXIT.done && !context.json) {
    environment.out.write(`Its parts stay: ${names}. To remove them: idunn remove ${target} --with-parts\n`);
  }
  return exit;
}

/** Skips parts that were already removed. They are still listed, because a removal keeps the binding. */
const removableParts = async (context: Context, app: string): Promise<AppPart[]> =>
  (await readParts(context, [app])).filter(({ hasServed }) => hasServed);

/** Removes an app and its parts. Servers go last, because backing up or deleting a database needs its server. */
async function removeWithParts(
  context: Context,
  app: string,
  parts: readonly AppPart[],
  options: RemoveOptions,
): Promise<number> {
  const { backupTo, ifState: _, operationId = context.environment.freshId('op'), ...common } = options;
  const siblings = parts.filter(({ server }) => server === undefined);
  const idOf = (target: string): string => `${operationId}:${target}`;
  // Nobody is asked if the options name an operation, so they name one only if the user did.
  const optionsFor = (target: string): RemoveOptions => ({
    ...common,
    ...(options.operationId !== undefined && { operationId: idOf(target) }),
    detach: false,
    confirm: target,
  });
  // Stop the siblings first. They may need the app or each other, and a service that is needed cannot be removed.
  const stopSiblings = async (): Promise<number> => {
    if (siblings.length === 0) return EXIT.done;
    const targets = siblings.map(({ target }) => ({ target, ref: null }));
    const { runBatch } = await import('../batches/batch.ts');
    const batchOptions = { ...common, operationId: idOf('parts'), detach: false };
    return runBatch(context, { kind: 'down', title: `down the parts of ${app}`, targets }, batchOptions);
  };

  const preview = await context.client.removal(app, { deleteState: false });
  const backups = new Map<string, boolean>();
  for (const { target, server } of parts) {
    // The server of the app's database needs no backup of its own, because the app's backup covers it. That is not true
    // of a queue, or of the database of an app that was removed earlier.
    const parsedServer = parseServer(server);
    const isInAppBackup =
      parsedServer !== null && preview.ok && SERVERS[parsedServer.kind].store === preview.value.server;
    if (isInAppBackup || backupTo !== undefined) backups.set(target, !isInAppBackup);
  }

  const questions = new Map<string, readonly Question[]>();
  // Every question is answered before anything changes.
  const prepare = async (): Promise<number> => {
    for (const { target } of options.deleteState && options.backup === undefined ? parts : []) {
      const backup = backups.get(target) ?? (await wantsBackupOfPart(context, target));
      if (backup === null) return refuseUndecidedBackup(context, target);
      backups.set(target, backup);
    }
    for (const { target } of parts) {
      const backup = backups.get(target) ?? options.backup ?? false;
      questions.set(target, await questionsOfPart(context, target, { ...optionsFor(target), backup }));
    }
    const given = await consentsTo(context, [...questions.values()].flat(), options);
    return given === null ? EXIT.failed : stopSiblings();
  };

  let exit = await removeOne(context, app, { ...options, detach: false }, operationId, prepare);
  for (const { target } of [...siblings, ...parts.filter((part) => !siblings.includes(part))]) {
    if (exit !== EXIT.done) break;
    const backup = backups.get(target);
    const accept = [...(options.accept ?? []), ...(questions.get(target) ?? []).map(({ consent }) => consent)];
    const answers = { ...(backup !== undefined && { backup }), ...(accept.length > 0 && { accept }) };
    exit = await removeOne(context, target, { ...optionsFor(target), ...answers }, idOf(target));
  }
  return exit;
}

/** A server that still holds a database cannot be previewed. Its own removal asks. */
async function questionsOfPart(context: Context, target: string, options: RemoveOptions): Promise<Question[]> {
  const removal = await context.client.removal(target, { deleteState: options.deleteState ?? false });
  if (!removal.ok) return [];
  return openQuestions(removal.value, (await wantsBackup(context, removal.value, options)) === true, options);
}

/** A backup seems to hold everything, so with one even `--delete-state` asks. */
const openQuestions = ({ questions = [] }: Removal, backup: boolean, options: RemoveOptions): Question[] =>
  options.deleteState && !backup ? [] : unanswered(questions, options.accept);

/**
 * A server's removal cannot be previewed while it holds a database. So if the preview fails, assume that it has data.
 */
async function wantsBackupOfPart(context: Context, target: string): Promise<boolean | null> {
  const removal = await context.client.removal(target, { deleteState: true });
  return removal.ok ? wantsBackup(context, removal.value, {}) : askForBackup(context.environment, target, true);
}

/** Removes one service. `afterConfirmation` runs after the last question, and before anything changes. */
async function removeOne(
  context: Context,
  target: string,
  options: RemoveOptions,
  operationId: string = options.operationId ?? context.environment.freshId('op'),
  afterConfirmation?: () => Promise<number>,
): Promise<number> {
  const { environment, client, json } = context;
  const deleteState = options.deleteState ?? false;
  const request = { kind: 'remove', operationId, target, deleteState } as const;
  const preview = await client.removal(target, { deleteState });
  if (!preview.ok) {
    // A repeated operation may have removed the target already. Submit it again anyway, to follow its result.
    const mayRepeat = preview.refusal.code === 'target-unknown' && options.operationId !== undefined;
    return mayRepeat ? run(context, request, options) : refuse(environment, json, withSuggestion(preview.refusal));
  }

  const previews = await previewsLine(context, target);
  const warning = [...renderRemoval(preview.value), ...previews];
  const question = { name: target, command: `idunn remove ${target}`, warning };
  const unconfirmed = await confirmName(context, question, options.confirm);
  if (unconfirmed !== null) return unconfirmed;
  const backup = await wantsBackup(context, preview.value, options);
  if (backup === null) return refuseUndecidedBackup(context, target);
  if (backup && options.ifState !== undefined) return refuseBackupWithPreconditions(context, target);

  const accept = await consentsTo(context, openQuestions(preview.value, backup, options), options);
  if (accept === null) return EXIT.failed;

  const prepared = (await afterConfirmation?.()) ?? EXIT.done;
  if (prepared !== EXIT.done) return prepared;
  const backedUp = backup ? await stopAndBackUp(context, preview.value, options) : EXIT.done;
  if (backedUp !== EXIT.done) return backedUp;
  const removal = backup ? await previewAfterBackup(context, target, deleteState) : preview;
  if (!removal.ok) return refuse(environment, json, removal.refusal);
  if (json) printJson(environment, removal.value);

  const keepSecrets = deleteState && removal.value.keptSecrets !== undefined;
  const code = await run(
    context,
    { ...request, ...(keepSecrets && { keepSecrets }), ...(accept.length > 0 && { accept: [...accept] }) },
    options,
  );
  const head = code === EXIT.done ? 'The removal left:' : 'The removal will leave:';
  const wasAccepted = code === EXIT.done || code === EXIT.going;
  if (!json && wasAccepted)
    printLines(environment.out, [
      ...renderLeftovers(head, removal.value.leaves, keptOnServer(removal.value)),
      ...keptSecretLines(removal.value),
      ...previews,
    ]);
  return code;
}

/** Asks about the data outside the volumes. Returns the consents given here, or `null` if one is missing. */
async function consentsTo(
  context: Context,
  questions: readonly Question[],
  options: RemoveOptions,
): Promise<readonly string[] | null> {
  if (questions.length === 0) return [];
  const otherwise = 'Copy that first, or give it a volume and deploy.';
  refuse(context.environment, context.json, asking(DROPS_DATA, questions, { otherwise }));
  return askConsent(context, questions, options, () => false);
}

/** The backup may not open without the secrets of its data, so those stay as if the data did. */
async function previewAfterBackup({ client }: Context, target: string, deleteState: boolean): Promise<Answer<Removal>> {
  const removal = await client.removal(target, { deleteState });
  if (!removal.ok || !deleteState) return removal;
  const withData = await client.removal(target, { deleteState: false });
  if (!withData.ok) return withData;
  const { keptSecrets } = withData.value;
  return answered({ ...removal.value, ...(keptSecrets && { keptSecrets }) });
}

async function previewsLine({ client, json }: Context, target: string): Promise<string[]> {
  const status = json ? null : await client.status();
  const hasPreviews = status?.ok && status.value.targets.some(({ previewOf }) => previewOf === target);
  return hasPreviews ? [`Its previews stay, with their data: idunn preview list --service ${target}`] : [];
}

/** Returns `null` if the state is to be deleted and the user did not say whether to back it up. */
async function wantsBackup(
  { environment }: Context,
  removal: Removal,
  { backup, backupTo, confirm }: RemoveOptions,
): Promise<boolean | null> {
  const { target, stores, database, deleteState } = removal;
  if (stores.length === 0 && database === undefined) return false;
  if (backupTo !== undefined || backup !== undefined) return backup ?? true;
  if (confirm !== undefined && !deleteState) return false;
  return askForBackup(environment, target, deleteState);
}

async function askForBackup(environment: Environment, target: string, deleteState: boolean): Promise<boolean | null> {
  const answer = await environment.ask(`Back up ${target}’s state first? ${deleteState ? '[Y/n]' : '[y/N]'} `);
  if (answer === null) return null;
  return deleteState ? !/^no?$/i.test(answer.trim()) : /^y/i.test(answer.trim());
}

function refuseUndecidedBackup({ environment, json }: Context, target: string): number {
  refuse(environment, json, {
    code: 'words-invalid',
    reason: `nobody said whether to back up the state of ${target}; nothing changed`,
    remedy: 'Add --backup or --no-backup.',
  });
  return EXIT.usage;
}

/** Refuses a backup together with preconditions, because the `down` before the backup would invalidate them. */
function refuseBackupWithPreconditions({ environment, json }: Context, target: string): number {
  refuse(environment, json, {
    code: 'words-invalid',
    reason: 'a removal with a backup is two commands, and preconditions hold for one; nothing changed',
    remedy: `Run idunn down ${target} and idunn backup ${target} first, then remove it with --no-backup.`,
  });
  return EXIT.usage;
}

/** Asks before a database is deleted whose last backup does not hold every value. */
async function acceptsInexact(context: Context, backup: BackupAnswer, options: RemoveOptions): Promise<boolean> {
  const danger = inexactValuesIn(backup).join(' ');
  const questions =
    danger === '' ? [] : unanswered([{ consent: consentTo('loss', backup.target), danger }], options.accept);
  if (questions.length === 0) return true;
  refuse(context.environment, context.json, asking('backup-failed', questions));
  return (await askConsent(context, questions, options)) !== null;
}

/** The target goes down first, so that the backup holds its last write. */
async function stopAndBackUp(context: Context, removal: Removal, options: RemoveOptions): Promise<number> {
  const { target } = removal;
  const { environment } = context;
  const { backupTo, reason } = options;
  // Find anything that would refuse the backup before touching the target.
  const listed = backupTo === undefined ? await context.client.backups(target) : null;
  if (listed?.ok === false) return refuse(environment, context.json, listed.refusal);
  const why = backupTo === undefined ? null : await whyNoPlace(environment.directory, backupTo, removal);
  if (why !== null) {
    const remedy = 'Give --backup-to a writable directory outside the data directory, or a new file in one.';
    const unwritable = refusal('backup-unwritable', `${backupTo} cannot be written: ${why}. Nothing changed.`, {
      remedy,
    });
    return refuse(environment, context.json, unwritable);
  }

  const request = { kind: 'down', operationId: environment.freshId('op'), target } as const;
  const down = await run(context, request, { ...options, detach: false });
  if (down !== EXIT.done) return down;
  const place = backupTo === undefined ? {} : { to: backupTo };
  const taking = backUp(context, target, { ...place, ...(reason === undefined ? {} : { reason }) });
  const [, taken] = await Promise.all([showBackup(context, taking), taking]);
  if (taken.ok && (!options.deleteState || (await acceptsInexact(context, taken.value, options)))) return EXIT.done;
  environment.err.write(`${target} is down and was not removed; idunn up ${target} starts it again.\n`);
  return EXIT.failed;
}
