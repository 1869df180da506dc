import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import {
  type AnyProposal,
  type Doubt,
  filesOf,
  RECIPE,
  serversToAdd,
  withoutAsked,
  withoutMigrations,
} from '@idunn/init';
import { hasLocalServer } from '@idunn/install/postgres';
import { exists, makeOwnDirectory, replaceFile, writeOnce } from '@idunn/install/system';
import { messageOf } from '@idunn/kernel';
import { checkFiles } from '../edge/check-files.ts';
import type { Environment } from '../edge/environment.ts';
import { printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { createUsers } from '../setup/target-users.ts';
import { admittedIn, differencesOf, textAt } from './again.ts';
import { storeSecrets, withoutPrivate } from './carried-secrets.ts';
import { domainDoubts } from './domains.ts';
import { askedOf, draftsOf, isSettled, type PartDraft, type ProposalPlace } from './drafts.ts';
import { nextCommands } from './next-commands.ts';
import { ownUserFindings } from './own-user.ts';
import { keepProposal } from './proposed.ts';
import { type InitReport, renderDifferences } from './render.ts';

/** Checks the files of a proposal, and writes them unless they are only to be printed. */
export async function writeProposal(
  environment: Environment,
  proposal: AnyProposal,
  place: ProposalPlace,
  print: boolean,
): Promise<Answer<InitReport>> {
  const { facts, fleet, createsUsers } = place;
  const drafted = await draftsOf(environment, proposal, place, print);
  if (!drafted.ok) return drafted;
  const drafts = drafted.value;
  const [app, ...parts] = drafts;

  const admitted = admittedIn(app.binding.before ?? app.binding.text);
  if (!print && admitted !== admittedIn(app.proposed.binding)) {
    return declined(
      'init-exists',
      `${app.binding.path} names another origin or branch (${admitted}); nothing was written`,
      'For a second service, give it another name with --target NAME. To change the first, run idunn init in its ' +
        'repository and on its branch, or edit the files by hand; --print shows the proposal.',
    );
  }

  const fleetFile = join(fleet.directory, 'fleet.toml');
  const proposedFiles = [
    ...(fleet.text === null ? [] : [{ path: fleetFile, text: fleet.text, before: await textAt(fleetFile) }]),
    ...drafts.flatMap(({ recipe, binding }) => [recipe ?? [], binding].flat()),
  ];
  const differences = differencesOf(proposedFiles);
  if (differences[0] !== undefined && !print && place.again !== 'overwrite') {
    const lines = renderDifferences(withoutPrivate(differences, drafts), styleOf(environment, environment.out));
    if (place.again === 'show') printLines(environment.out, [...lines.slice(1), '']);
    return declined(
      'init-exists',
      `${differences[0].path} already exists; nothing was written`,
      remedyForExisting(place),
    );
  }

  const existing = proposedFiles.flatMap(({ path, before }) => (before === null ? [] : [path]));
  const unchanged = existing.filter((path) => differences.every((one) => one.path !== path));
  const changed = proposedFiles.filter(({ path }) => !unchanged.includes(path));
  const written = print ? answered(false) : await write(changed, drafts, place);
  if (!written.ok) return written;
  for (const draft of written.value ? drafts : []) {
    // Ignore a failure. Without the stored proposal, the next run merely keeps more of the old lines than necessary.
    await keepProposal(draft.proposed, draft.binding.path).catch(() => undefined);
    const created = createsUsers ? await createUsers(environment, fleet.directory, draft.proposal.target) : written;
    if (!created.ok) return created;
  }
  const secretDoubts = written.value ? await storeSecrets(environment, drafts, fleet.directory) : [];
  const lacksSecrets = secretDoubts.some(({ isBlocking }) => isBlocking);

  const checks = [];
  for (const draft of drafts) checks.push(await checkDraft(draft, place, written.value));
  const { start = null, lacksAuthority } = checks[0] ?? {};
  const missingProgramDoubts = app.missing.map((name) => ({
    what: `${name} is not on the path`,
    remedy: `Install it, or correct its file in ${app.binding.path}.`,
  }));
  const userFindings = await ownUserFindings(app.users, proposal, facts, fleet.served);
  const paths = drafts.flatMap((one) => one.stores.map(({ path }) => join(one.fleet.stateRoot, path)));
  const servers = serversToAdd(proposal, facts, app.binding.text, hasLocalServer());

  const report: InitReport = {
    target: proposal.target,
    kind: proposal.kind,
    start,
    written: written.value,
    files: proposedFiles.map(({ path, text }) => ({ path, text })),
    ...(parts.length > 0 && { parts: parts.map((one) => one.proposal.target) }),
    ...(differences.length > 0 && { differences }),
    ...(unchanged.length > 0 && { unchanged }),
    doubts: [
      ...secretDoubts,
      ...drafts.flatMap((one) => one.doubts),
      ...proposal.doubts.filter((one) => !isSettled(one, drafts)).map(({ about: _about, ...shown }) => shown),
      ...missingProgramDoubts,
      ...(app.recipe === null || facts.recipeIgnoredBy === undefined ? [] : [ignoredDoubt(facts.recipeIgnoredBy)]),
      ...userFindings.doubts,
      ...domainDoubts(fleet.domain ?? [], lacksAuthority === true, fleet.directory),
    ].toSorted((one: Doubt, other: Doubt) => Number(other.isBlocking ?? false) - Number(one.isBlocking ?? false)),
    guesses: [
      ...proposal.guesses.map(({ step: _step, keptPath: _keptPath, variable: _variable, ...shown }) => shown),
      ...userFindings.guesses,
    ],
    asked: drafts.flatMap(askedOf),
    faults: checks.flatMap((one) => one?.faults ?? []),
    ...(checks.some((one, at) => one === null && drafts[at]?.proposal.kind !== 'server') && { isUnchecked: true }),
    state: paths.length === 0 ? null : fleet.stateRoot,
    ...(paths.length > 0 && { stores: paths }),
    ...(environment.caller && { onServer: true }),
    ...(await nextCommands(environment, place, changed, drafts, lacksSecrets, servers)),
  };
  return answered(withoutPrivate(report, drafts));
}

const ignoredDoubt = (rule: string): Doubt => ({
  what: `Git ignores the recipe (${rule}), and Idunn deploys only commits`,
  remedy: `Add it once with git add -f ${RECIPE}, or change that rule.`,
  isBlocking: true,
});

/**
 * Checks a draft's files. Returns `null` if the draft has no recipe, or refers to a binding that is not written yet.
 */
async function checkDraft(draft: PartDraft, { facts, fleet }: ProposalPlace, isWritten: boolean) {
  const { proposal, recipe, binding, users, wiring: { links = {}, servers = [] } = {} } = draft;
  if (recipe === null || (!isWritten && (Object.keys(links)[0] ?? servers[0] ?? draft.wiring?.partOf))) return null;
  // Users that are only proposed do not exist yet, so they cannot be looked up.
  const bindingText = isWritten ? binding.text : filesOf(proposal, facts, draft.fleet).binding;
  // Without those users, check the recipe without its migrations, which would be refused for running as root.
  const hasUsers = isWritten || users.length === 0;
  const recipeText = withoutAsked(recipe.text, bindingText);
  const answer = await checkFiles({
    fleet: { directory: fleet.directory, text: isWritten ? null : fleet.text },
    recipe: { file: recipe.path, text: hasUsers ? recipeText : withoutMigrations(recipeText) },
    binding: { file: binding.path, text: bindingText },
  });
  return { ...answer, faults: answer.faults.filter(({ code }) => hasUsers || code !== 'container-needs-user') };
}

const remedyForExisting = ({ again, fleet }: ProposalPlace): string =>
  again === undefined
    ? 'Edit the file, or move it away and run the command again; --print shows the proposal.'
    : (fleet.domain?.length ? 'To add only a domain, run idunn domain add NAME. ' : '') +
      'Edit the file, or take the proposal with --overwrite. Repeat any --state, --health or start command of the ' +
      'first run; --print shows the whole proposal.';

/** Writes the files and creates the state directories. An overwritten binding's previous text is kept next to it. */
async function write(
  files: InitReport['files'],
  drafts: readonly PartDraft[],
  { writeRecipe, isAdopted, again, fleet: { directory: fleet } }: ProposalPlace,
): Promise<Answer<boolean>> {
  // Check first, because a recipe written without its binding would make the next attempt fail.
  const bindings = join(fleet, 'bindings');
  if (await isWriteDenied(bindings)) {
    return declined(
      'init-not-written',
      `you may not write to ${bindings}; nothing was written`,
      'Run idunn init as the user whose fleet it is; for root, with sudo.',
    );
  }

  try {
    for (const { path, text } of files) {
      const owner = drafts.find(({ recipe }) => recipe?.path === path);
      if (owner !== undefined) await writeRecipe(text, owner.wiring?.recipe);
      else if (again === 'overwrite' && (await exists(path))) await replaceFile(path, text, true);
      else await writeOnce(path, text);
    }

    for (const { stores, fleet: resources } of drafts.filter(({ hasState }) => hasState)) {
      await makeOwnDirectory(resources.stateRoot);
      // A program expects its data directory to exist. Skip mounted stores: the deployment creates those with their
      // files.
      const directories = isAdopted === true ? [] : stores.filter(({ kind, mount }) => kind === 'files' && !mount);
      for (const { path } of directories) await makeOwnDirectory(join(resources.stateRoot, path));
    }
    return answered(true);
  } catch (error) {
    return declined(
      'init-not-written',
      messageOf(error),
      'Correct the permissions or free some space, remove what was written, and run idunn init again.',
    );
  }
}

const isWriteDenied = (directory: string): Promise<boolean> =>
  access(directory, constants.W_OK).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'EACCES',
  );
