import { resolve } from 'node:path';
import { type Answer, declined, type FleetRecovery, type NamedBucket } from '@idunn/client';
import { maintain, systemdRuns } from '@idunn/install/system';
import { withProgressLine } from '../backups/copy-progress.ts';
import { refuse, serverOf } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { fleetDirectory } from '../fleet/fleet-backup.ts';
import { renderFleetRestore } from '../fleet/render-backup.ts';
import { setUpAgain } from '../postgres/admin-login.ts';
import { hostOf } from '../remote/host.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { setup } from '../setup/setup.ts';
import { createUsers } from '../setup/target-users.ts';
import { bringBack } from './bring-back.ts';
import { withDaemon } from './bucket-access.ts';
import { dnsAdvice } from './dns-advice.ts';
import { checkKeyPlace } from './key-file.ts';
import { printRestore, renderRecovered } from './render.ts';
import {
  confirmOff,
  type OffsiteRestoreOptions,
  type RestoreAccess,
  readAccess,
  resumeUploads,
} from './restore-input.ts';
import { restoreOnServer, restoreThrough } from './restore-remotely.ts';
import { restoreService } from './restore-service.ts';

const QUESTION = 'This starts the services here. Has the old machine stopped for good?';
const IS_IN_USE =
  'To add one app to this fleet, name it with --service. For one service’s data, use idunn offsite fetch. ' +
  'If the fleet here has nothing to keep, run idunn fleet down, delete its fleet.toml, and add --confirm with its id.';

/** `idunn offsite restore URL --key FILE`, in each of its forms. */
export async function offsiteRestore(
  environment: Environment,
  url: string,
  options: OffsiteRestoreOptions,
): Promise<number> {
  const { json = false, service, on } = options;
  const exitOf = (code: Answer<number>): number => (code.ok ? code.value : refuse(environment, json, code.refusal));
  const host = hostOf(on ?? '');
  if (on !== undefined && host === null && service === undefined) {
    const remedy = 'Write --on USER@SERVER, or name a lost agent’s service with --service.';
    return exitOf(declined('words-invalid', 'a whole fleet is restored on a new server', remedy));
  }
  const access = await readAccess(environment, url, options);
  if (!access.ok) return exitOf(access);
  const isTypedHere = environment.caller === undefined;
  if (host !== null && isTypedHere) return exitOf(await restoreOnServer(environment, host, access.value, options));
  const server = serverOf(environment);
  if (server !== undefined) return exitOf(await restoreThrough(environment, server, access.value, options));

  const unconfirmed = service === undefined ? await confirmOff(environment, options, QUESTION) : null;
  if (unconfirmed !== null) return unconfirmed;
  const place = await fleetDirectory(environment, options.fleet);
  if (!place.ok) return exitOf(place);
  const placed = await checkKeyPlace(resolve(environment.directory, options.key), isTypedHere ? [place.value] : []);
  if (!placed.ok) return exitOf(placed);
  return service === undefined
    ? restoreWholeFleet(environment, place.value, access.value, options)
    : restoreService(environment, access.value, { ...options, service, fleet: place.value });
}

/** Restores the fleet, starts the daemon, then restores each target. A repeat continues where the last run stopped. */
async function restoreWholeFleet(
  environment: Environment,
  directory: string,
  access: RestoreAccess,
  options: OffsiteRestoreOptions,
): Promise<number> {
  const { json = false, source = null, skip = [], confirm = null, socketDirectory } = options;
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

  await tellOldMachine(environment, directory, access.bucket, recovered.value);
  if (options.setup && (await systemdRuns())) {
    const code = await setup(environment, { fleet: directory, json, yes: true });
    if (code !== EXIT.done) return code;
  } else if (environment.root) {
    // Create the services' users here, as `init` did on a machine without `setup`.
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
  await resumeUploads(opened.value, access);
  const results = await bringBack(opened.value, targets, {
    accept: options.accept,
    fetch: (backup) =>
      withProgressLine(opened.value, (report) =>
        maintain(directory, 'fetchForRecovery', { ...access, backup, isForThisMachine: true }, report),
      ),
    prepareServer: (target) =>
      setUpAgain(opened.value, target, socketDirectory === undefined ? {} : { socketDirectory }),
  });
  const code = printRestore(opened.value, recovered.value.source, results);
  await maintain(directory, 'endRecovery', { isDone: code === EXIT.done });
  const serving = results.flatMap(({ target, outcome }) => (outcome === 'serving' ? target : []));
  printLines(opened.value.environment.out, await dnsAdvice(opened.value, serving));
  return code;
}

/**
 * Writes the marker that tells the old machine of this restore. A failure is only a warning, so that a read-only bucket
 * key can still restore a fleet, for example in a drill.
 */
async function tellOldMachine(
  environment: Environment,
  directory: string,
  bucket: NamedBucket,
  { source, targets: all }: FleetRecovery,
): Promise<void> {
  const targets = all.filter(({ machine, isInRegion }) => machine === null && !isInRegion).map(({ target }) => target);
  const marked = await maintain(directory, 'markRestored', { bucket, source, targets, isWholeFleet: true });
  if (marked.ok) return;
  const why = printable(marked.refusal.reason);
  environment.err.write(`Keep the old machine off: the bucket cannot tell it of this restore. ${why}\n`);
}
