// Turns what an image's source code suggests into questions for the operator. The code never adds a store, a variable
// or a command to an image's proposal.

import { posix } from 'node:path';
import { withAskedVariables } from '../asked.ts';
import type { Described } from '../declared/described.ts';
import { entryOf } from '../declared/entry.ts';
import { migrates, USUAL_VOLUME } from '../declared/files.ts';
import { migrationScript } from '../declared/scripts.ts';
import { type Facts, textOf } from '../facts.ts';
import { frameworksOf, type MergedSettings, settingsOf } from '../frameworks/index.ts';
import { purposeOf, readVariables } from '../guess/environment.ts';
import { guessMigrations } from '../guess/migrations.ts';
import { reachedBy } from '../guess/reach.ts';
import { SQLITE_URL } from '../guess/state.ts';
import { withUploads } from '../guess/uploads.ts';
import type { Doubt, Proposal, Wishes } from '../model.ts';
import { isSqliteFile, isWithin } from '../paths.ts';
import { storesOf } from '../stores.ts';

const KEEP = 'If it keeps data in files, name their directory: by VOLUME, or from WORKDIR by --state files:DIRECTORY.';

/**
 * Adds the questions to the proposal. A question about data or a key also sets `untried`, which asks for a trial before
 * deploying.
 */
export function withQuestions(allFacts: Facts, proposal: Proposal, wishes: Wishes, image: Described): Proposal {
  const facts = reachedBy(allFacts, []);
  const hasServer = proposal.postgres !== undefined || wishes.hasServer === true;
  const postgres = proposal.postgres !== undefined;
  const settings = settingsOf(frameworksOf(facts), facts, { ...wishes, postgres, builder: 'dockerfile' });
  const doubts = [...proposal.doubts, ...settings.doubts.filter(({ isUnsafe }) => isUnsafe)];

  const places = dataOutsideVolumes(facts, proposal, settings, image, hasServer).join(', ');
  const untried = places && `it may keep data in ${places}, which no volume holds`;
  if (untried) doubts.push({ what: `${untried}, and would lose that at each start`, remedy: KEEP, isUnsafe: true });
  else if (proposal.stores.length === 0 && !hasServer)
    doubts.push({ what: 'no volume is named, so all that it writes is lost at each start', remedy: KEEP });
  if (wishes.stores.some(({ kind }) => kind === 'sqlite'))
    doubts.push({ what: '--state sqlite:FILE is not used: an image keeps whole directories', remedy: KEEP });

  const hasReleaseCommand = proposal.releaseCommand !== undefined;
  if (!hasReleaseCommand) doubts.push(...migrationQuestion(facts, proposal, settings, image));

  // Backups before each deployment are proposed without a question, because they do not change how the app runs.
  const hasState = proposal.stores.length > 0 || hasServer;
  const guessed = hasState && !hasReleaseCommand && !postgres ? guessMigrations(facts, proposal) : null;
  const backedUp = guessed && { migrations: guessed.migrations, guesses: [...proposal.guesses, guessed.guess] };
  const withDoubts = { ...proposal, ...backedUp, ...(untried && { untried }), doubts };
  return withAskedVariables(facts, withDoubts, wishes, image.environment, settings.generatedSecrets);
}

function dataOutsideVolumes(
  facts: Facts,
  proposal: Proposal,
  settings: MergedSettings,
  image: Described,
  hasServer: boolean,
) {
  const { stores, target } = proposal;
  const inCode = withUploads(facts, storesOf(facts, settings, readVariables(facts), target), []).stores.filter(
    // A SQLite file is not reported if the app has a database server, or if it is only a guess and there is a volume.
    // The data is then probably kept there.
    ({ kind, guess }) => kind === 'files' || !(hasServer || (stores.length > 0 && guess !== undefined)),
  );

  const values = new Map<string, { readonly value: unknown }>([
    ...image.environment,
    ...proposal.variables.map((one) => [one.name, one] as const),
  ]);
  const inVariables = [...values].flatMap(([name, { value }]) =>
    typeof value === 'string' && (purposeOf(name) === 'state-root' || isSqliteFile(value))
      ? value.replace(SQLITE_URL, '')
      : [],
  );

  const dockerfile = stores.length > 0 ? '' : (textOf(facts, proposal.image?.dockerfile ?? '') ?? '');
  const usual = dockerfile.replaceAll('=', ' ').match(USUAL_VOLUME) ?? [];
  const outside = [...inCode.flatMap(({ mount }) => mount ?? []), ...inVariables, ...usual]
    .map((path) => posix.resolve(image.workingDirectory, path))
    .filter((path) => !stores.some(({ mount }) => isWithin(path, mount)));
  // If no variable names a place for the data, the program chooses one itself, which may be outside the volumes.
  const unplaced = inCode.filter(({ mount, guess }) => !mount && !inVariables[0] && (!guess || stores.length === 0));
  return [...new Set([...outside, ...unplaced.map(({ path }) => path)])];
}

function migrationQuestion(
  facts: Facts,
  proposal: Proposal,
  settings: MergedSettings,
  image: Described,
): readonly Doubt[] {
  const argv = settings.releaseCommand?.argv ?? migrationScript(facts)?.value.split(' ');
  const words = [proposal.image?.entrypoint ?? [], proposal.args].flat().filter((word) => typeof word === 'string');
  const lines = [image.command?.value ?? '', words.join(' ')];
  const scripts = lines.flatMap((line) => entryOf(facts, line).scripts).flatMap(({ text }) => text.split('\n'));
  if (argv === undefined || [...lines, ...scripts].some(migrates)) return [];
  const what = `does it need ${argv.join(' ')}? Its deployment files do not run that, so Idunn does not`;
  const remedy = `If so, add [release_command] with args = ${JSON.stringify(argv)}: docs/guides/migrations.md.`;
  return [{ what, remedy, about: { isOfMigration: true } }];
}
