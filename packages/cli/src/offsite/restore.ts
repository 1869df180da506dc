import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type Answer, answered, type NamedBucket, type OffsiteRestore } from '@idunn/client';
import { decline, maintain, systemdRuns } from '@idunn/install/system';
import { type CommonOptions, type Context, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { fleetDirectory } from '../fleet/fleet-backup.ts';
import { renderFleetRestore } from '../fleet/render-backup.ts';
import { setUpAgain } from '../postgres/admin-login.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { setup } from '../setup/setup.ts';
import { createUsers } from '../setup/target-users.ts';
import { bringBack } from './bring-back.ts';
import { type CredentialOptions, credentialsOf, withDaemon } from './bucket-access.ts';
import { type AgeKeys, checkKeyPlace, readKeyFile } from './key-file.ts';
import { renderRecovered, renderRestore } from './render.ts';

export interface OffsiteRestoreOptions extends CommonOptions, CredentialOptions {
  readonly key: string;
  readonly caFile?: string;
  readonly source?: string;
  readonly skip?: readonly string[];
  readonly confirm?: string;
  readonly socketDirectory?: string;
  readonly yes?: boolean;
  /** `false` with `--no-setup`. */
  readonly setup: boolean;
}

const QUESTION = 'This starts the services here. Has the old machine stopped for good? [y/N] ';
const UNCONFIRMED = {
  code: 'words-invalid',
  reason: 'nobody confirmed that the old machine has stopped, so nothing changed',
  remedy: 'Switch it off: each machine would write to its own copy of the data. Then answer y, or add --yes.',
};
const IS_IN_USE =
  'For one service’s data, use idunn offsite fetch. If the fleet here has nothing to keep, run idunn fleet down, ' +
  'delete its fleet.toml, and add --confirm with its id.';

/**
 * `idunn offsite restore URL --key FILE`: restores the fleet, starts the daemon, then restores each target. A repeat
 * continues where the last run stopped.
 */
export async function offsiteRestore(
  environment: Environment,
  url: string,
  options: OffsiteRestoreOptions,
): Promise<number> {
  const { json = false, source = null, skip = [], confirm = null, socketDirectory } = options;
  const keyFile = resolve(environment.directory, options.key);
  const keys = await readKeyFile(keyFile);
  if (!keys.ok) return refuse(environment, json, keys.refusal);
  const bucket = await namedBucket(environment, url, options);
  if (!bucket.ok) return refuse(environment, json, bucket.refusal);
  if (options.yes !== true && !/^y(?:es)?$/i.test((json ? null : await environment.ask(QUESTION))?.trim() ?? '')) {
    refuse(environment, json, UNCONFIRMED);
    return EXIT.usage;
  }
  const place = await fleetDirectory(environment, options.fleet);
  if (!place.ok) return refuse(environment, json, place.refusal);
  const directory = place.value;
  const placed = await checkKeyPlace(keyFile, [directory]);
  if (!placed.ok) return refuse(environment, json, placed.refusal);
  const access = { bucket: bucket.value, keys: keys.value.keys };
  const recovered = await maintain(directory, 'recover', { ...access, source, skip, confirm });
  if (!recovered.ok) {
    const { refusal } = recovered;
    return refuse(environment, json, refusal.code === 'store-locked' ? { ...refusal, remedy: IS_IN_USE } : refusal);
  }
  const style = styleOf(environment, environment.out);
  const { restored, targets } = recovered.value;
  if (json) printJson(environment, restored);
  else
    printLines(
      environment.out,
      restored.resumes ? renderFleetRestore(restored, style) : renderRecovered(recovered.value, style),
    );
  // The releases are here, so this is the old machine, and its data is newer than the bucket's.
  if (restored.resumes)
    return (await maintain(directory, 'endRecovery', { isDone: true })).ok ? EXIT.done : EXIT.failed;

  if (options.setup && (await systemdRuns())) {
    const code = await setup(environment, { fleet: directory, json, yes: true });
    if (code !== EXIT.done) return code;
  } else if (environment.root) {
    // Without `setup`, it was `init` that created the services' users.
    for (const { target } of targets) {
      const created = await createUsers(environment, directory, target);
      if (!created.ok) return refuse(environment, json, created.refusal);
    }
  }
  const opened = await withDaemon(environment, { fleet: directory, json });
  if (!opened.ok) return refuse(environment, json, opened.refusal);
  // Ctrl-C ends the whole command, not only the transaction that is shown.
  using interrupts = new DisposableStack();
  interrupts.defer(environment.onInterrupt(() => environment.endInterrupted()));
  await resumeUploads(opened.value, bucket.value, keys.value);
  const results = await bringBack(opened.value, targets, {
    fetch: (backup) => maintain(directory, 'fetchForRecovery', { ...access, backup }),
    prepareServer: (target) =>
      setUpAgain(opened.value, target, socketDirectory === undefined ? {} : { socketDirectory }),
  });
  const answer: OffsiteRestore = {
    schema: 'idunn.offsite-restore/v1',
    source: recovered.value.source,
    targets: results,
  };
  if (json) printJson(environment, answer);
  else printLines(environment.out, renderRestore(answer, style));
  const isDone = results.every(({ outcome }) => outcome !== 'failed');
  await maintain(directory, 'endRecovery', { isDone });
  return isDone ? EXIT.done : EXIT.failed;
}

/**
 * The credentials file is read here and its content copied, because on a new machine its location is often temporary.
 */
async function namedBucket(
  environment: Environment,
  url: string,
  options: OffsiteRestoreOptions,
): Promise<Answer<NamedBucket>> {
  const given = await credentialsOf(environment, options, false);
  if (!given.ok) return given;
  const { credentials = { text: '' } } = given.value;
  const named = {
    url,
    ...(options.caFile === undefined ? {} : { caFile: resolve(environment.directory, options.caFile) }),
  };
  if (credentials === 'instance-role' || 'text' in credentials) return answered({ ...named, credentials });
  return readFile(credentials.file, 'utf8').then(
    (text) => answered({ ...named, credentials: { text } }),
    (error: NodeJS.ErrnoException) =>
      decline('bucket-credentials-unusable', `${credentials.file} cannot be read: ${error.code}.`),
  );
}

/** The old machine's bucket key may be revoked, or stored in a file that was lost with the machine. */
async function resumeUploads(
  { client, environment }: Context,
  bucket: NamedBucket,
  { recipients }: AgeKeys,
): Promise<void> {
  const request = { bucket: bucket.url, credentials: bucket.credentials, caFile: bucket.caFile ?? null };
  const first = await client.initOffsite(request);
  const needsKey = !first.ok && first.refusal.code === 'offsite-key-needed';
  const resumed = needsKey ? await client.initOffsite({ ...request, recipients: [...recipients] }) : first;
  if (resumed.ok) return;
  const why = printable(resumed.refusal.reason);
  environment.err.write(`New backups may not reach the bucket. ${why} Run idunn offsite init afterwards.\n`);
}
