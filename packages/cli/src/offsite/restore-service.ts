// `idunn offsite restore --service`, on the machine of the daemon that is to run the service.

import { join } from 'node:path';
import { type Answer, answered, declined, FLEET_FILE, type FoundService, type ImportedService } from '@idunn/client';
import { exists, maintain } from '@idunn/install/system';
import { withProgressLine } from '../backups/copy-progress.ts';
import { type Context, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { setUpAgain } from '../postgres/admin-login.ts';
import { hostOf } from '../remote/host.ts';
import { printable, printLines } from '../render/print.ts';
import { setup } from '../setup/setup.ts';
import { createUsers, setUpFleet } from '../setup/target-users.ts';
import { bringBack } from './bring-back.ts';
import { withDaemon } from './bucket-access.ts';
import { dnsAdvice } from './dns-advice.ts';
import { lossWarning, printRestore } from './render.ts';
import { isOwnMachine, restoreInFleet } from './restore-in-fleet.ts';
import { confirmOff, type OffsiteRestoreOptions, type RestoreAccess, resumeUploads } from './restore-input.ts';

type Options = OffsiteRestoreOptions & { readonly service: string; readonly fleet: string };

/**
 * Restores one service. A repeated run continues where the last one stopped, and leaves the service alone once it has
 * served.
 */
export async function restoreService(
  environment: Environment,
  access: RestoreAccess,
  options: Options,
): Promise<number> {
  const { service, fleet, json = false, source = null, skip = [] } = options;
  if (options.setup && !(await exists(join(fleet, FLEET_FILE)))) {
    const code = await setup(environment, { fleet, json, yes: true, docker: false });
    if (code !== EXIT.done) return code;
  }

  const opened = await withDaemon(environment, { fleet, json });
  if (!opened.ok) return refuse(environment, json, opened.refusal);
  const found = await maintain(fleet, 'findService', { bucket: access.bucket, service, source, skip });
  if (!found.ok) return refuse(environment, json, found.refusal);

  // Ctrl-C ends the whole command, not only the transaction that is shown.
  using interrupts = new DisposableStack();
  interrupts.defer(environment.onInterrupt(() => environment.endInterrupted()));
  const machine = options.on !== undefined && hostOf(options.on) === null ? options.on : null;
  const code =
    found.value.kind === 'own'
      ? await restoreInFleet(opened.value, found.value, access, { ...options, machine })
      : await fromOtherFleet(opened.value, found.value, access, { ...options, machine });

  // Keep the fetched files during a move, because the daemon still needs them after this command has ended.
  const status = await opened.value.client.status();
  const mayBeMoving = !status.ok || status.value.targets.some(({ target, move }) => target === service && move);
  if (!mayBeMoving) await maintain(fleet, 'endService', { service, isDone: code.ok && code.value === EXIT.done });
  return code.ok ? code.value : refuse(environment, json, code.refusal);
}

async function fromOtherFleet(
  context: Context,
  { source, backups, hosts, ...found }: Extract<FoundService, { kind: 'foreign' }>,
  access: RestoreAccess,
  options: Options & { readonly machine: string | null },
): Promise<Answer<number>> {
  const { environment, client, json } = context;
  const { service, fleet, machine, socketDirectory } = options;
  const { bucket, keys } = access;
  const say = (...lines: string[]): void => (json ? undefined : printLines(environment.out, lines.map(printable)));
  if (machine !== null && !isOwnMachine(machine)) {
    const remedy = `For a server, write --on USER@${machine}. For an agent, leave out --on, then use idunn move.`;
    return declined('machine-name-unknown', `this fleet has no service ${service} to restore on ${machine}`, remedy);
  }

  const warning = lossWarning(service, backups, environment.nowMs());
  const question = `${warning}\nHas ${hosts.join(' and ')} stopped for good, and any agent that ran ${service}?`;
  const unconfirmed = await confirmOff(environment, options, question);
  if (unconfirmed !== null) return answered(unconfirmed);

  say(`Fetching the settings, secrets and commits of ${service} from ${source}…`);
  const file = await maintain(fleet, 'fetchForRecovery', { bucket, keys, service, backup: found.fleet });
  const imported = file.ok ? await client.importService({ service, source, file: file.value }) : file;
  if (!imported.ok) return imported;
  say(...imported.value.changes);
  const planned = await maintain(fleet, 'planService', { targets: imported.value.targets, backups });
  if (!planned.ok) return planned;
  const prepared = await prepareMachine(environment, imported.value, options);
  if (!prepared.ok || prepared.value !== EXIT.done) return prepared;

  // Write the marker first. Nothing may start here before the old machine can learn of the restore (I1).
  const targets = planned.value.map(({ target }) => target);
  const marked = await maintain(fleet, 'markRestored', { bucket, source, targets, isWholeFleet: false });
  if (!marked.ok) return marked;
  // Set up uploads only if the fleet has no bucket yet. The `offsite` call also makes the daemon reread its markers.
  const offsite = await client.offsite();
  if (!offsite.ok && offsite.refusal.code === 'offsite-not-configured')
    await resumeUploads(context, access, found.fleet.snapshot !== undefined);

  const results = await bringBack(context, planned.value, {
    accept: options.accept,
    fetch: (backup) =>
      withProgressLine(context, (report) =>
        maintain(fleet, 'fetchForRecovery', { bucket, keys, service, backup, isForThisMachine: true }, report),
      ),
    prepareServer: (target) => setUpAgain(context, target, socketDirectory === undefined ? {} : { socketDirectory }),
  });
  const code = printRestore(context, source, results);
  if (code === EXIT.done) say(...(await dnsAdvice(context, targets)));
  return answered(code);
}

/** Creates the services' users, and installs Docker for a Compose project. */
async function prepareMachine(
  environment: Environment,
  { targets, needsDocker }: ImportedService,
  { fleet, json = false, setup: maySetUp }: Options,
): Promise<Answer<number>> {
  for (const { target } of environment.root ? targets : []) {
    const created = await createUsers(environment, fleet, target);
    if (!created.ok) return created;
  }
  const shouldInstallDocker = needsDocker && maySetUp && (await setUpFleet(environment, { fleet })) !== null;
  return answered(shouldInstallDocker ? await setup(environment, { fleet, json, yes: true, docker: true }) : EXIT.done);
}
