import { type FleetEnding, fleetIdIn, OBSERVER, type Status, type TargetStatus } from '@idunn/client';
import { applyChanges, removeUnit, unitState } from '@idunn/install/setup';
import { installedUnit, isRunning, removeFleetFiles } from '@idunn/install/system';
import { asking, DROPS_DATA } from '@idunn/kernel';
import { runBatch } from '../batches/batch.ts';
import { type CommonOptions, type Context, onThisMachine, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { startDaemon } from '../edge/start-daemon.ts';
import { EXIT } from '../exit.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { keptOnServer, type Leftover, renderFleetLeftovers, renderLeftovers } from '../removal/render.ts';
import { confirmName } from '../render/confirm.ts';
import { printJson, printLines } from '../render/print.ts';

export interface EndFleetOptions extends CommonOptions, Pick<FollowOptions, 'plain' | 'reason'> {
  readonly confirm?: string;
}

/** The limit is long because the router lets open requests finish before it exits. */
const EXIT_LIMIT_MS = 60_000;
const LOOK_MS = 25;

/** `idunn fleet down` and `idunn fleet remove`. Both can be repeated after an interruption. */
export async function endFleet(
  environment: Environment,
  verb: 'down' | 'remove',
  options: EndFleetOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = onThisMachine(opened.value);
  const { client, located, json } = context;
  const end = verb === 'down' ? fleetDown : fleetRemove;
  const status = await client.status();
  if (status.ok) return end(context, status.value, options);
  if (status.refusal.code !== 'daemon-unreachable') return refuse(environment, json, status.refusal);

  // Only a daemon can stop the services and record that. Do not start one for an unconfirmed removal.
  const confirm = (await fleetIdIn(located.directory)) ?? '';
  const unconfirmed = verb === 'remove' ? await confirmRemoval(context, confirm, [], options) : null;
  if (unconfirmed !== null) return unconfirmed;
  environment.err.write('No daemon runs; starting one to end the fleet.\n');
  const started = await startDaemon(context);
  const newStatus = started.ok ? await client.status() : started;
  return newStatus.ok
    ? end(context, newStatus.value, { ...options, confirm })
    : refuse(environment, json, newStatus.refusal);
}

function confirmRemoval(
  context: Context,
  name: string,
  details: readonly string[],
  { confirm }: EndFleetOptions,
): Promise<number | null> {
  const warning = [
    `This removes every service of ${name}, ends its daemon and helpers, and deletes its history, keys, releases,`,
    'caches and logs. States, backups, fleet.toml and the bindings stay. Stored secrets stay only with their data.',
    ...details,
  ];
  return confirmName(context, { name, command: 'idunn fleet remove', warning }, confirm);
}

async function fleetDown(context: Context, status: Status, options: EndFleetOptions): Promise<number> {
  const { environment, json } = context;
  const { machine, services = [] } = status.region ?? {};
  const isAway = (target: string): boolean =>
    services.some((entry) => entry.service === target && entry.home !== machine);
  const running = status.targets.filter(
    ({ target, health }) => target !== OBSERVER && health !== 'never-run' && !isAway(target),
  );
  const homedHere = services
    .filter(({ home, wanted }) => home === machine && wanted !== 'down')
    .map((entry) => entry.service);
  if (homedHere.length > 0) {
    const instead = `idunn drain ${machine} beforehand would have moved them`;
    environment.err.write(`No other machine of the region starts ${homedHere.join(', ')} once down; ${instead}.\n`);
  }

  await cancelDeployments(context, status, 'down');
  const code = await endTargets(context, 'down', running, options);
  if (code !== EXIT.done) return code;
  const ended = await stopPrograms(context, false, options);
  if (typeof ended === 'number') return ended;
  const back = 'idunn daemon --detach starts the daemon again, and idunn up SERVICE starts a service.';
  if (json) printJson(environment, { ...ended, schema: 'idunn.fleet-ended/v1', leaves: null });
  else printLines(environment.out, [`The fleet ${ended.fleet} is down: ${exited(ended)}.`, back]);
  return EXIT.done;
}

async function fleetRemove(context: Context, status: Status, options: EndFleetOptions): Promise<number> {
  const { environment, json, client, located, directories } = context;
  if (status.region !== undefined) {
    const { name, machine } = status.region;
    return refuse(environment, json, {
      code: 'region-joined-already',
      reason: `this machine is a member of the region ${name}; nothing was removed`,
      remedy: `Run idunn drain ${machine}, or remove its services, and then idunn region leave.`,
    });
  }

  const targets = status.targets.filter(({ target, previewOf }) => target !== OBSERVER && !previewOf);
  const databases: string[][] = [];
  const leftovers: Leftover[] = [{ what: 'fleet-files', path: located.directory }];
  const preview = async ({ target }: TargetStatus) => {
    const removal = await client.removal(target, { deleteState: false });
    if (!removal.ok) return removal.refusal;
    const { questions = [] } = removal.value;
    if (questions.length > 0) return asking(DROPS_DATA, questions, { through: target, verb: 'remove' });
    databases.push(...keptOnServer(removal.value));
    leftovers.push(...removal.value.leaves.filter(({ what }) => OUTLASTING.has(what)));
    return null;
  };
  // A server that holds a database can be previewed and removed only after the service that owns it.
  const servers: TargetStatus[] = [];
  for (const service of targets) {
    const why = await preview(service);
    if (why?.code === 'provider-in-use') servers.push(service);
    else if (why !== null) return refuse(environment, json, why);
  }

  const names = targets.map(({ target }) => target).join(', ');
  const details = [`Targets: ${names || 'none'}`, ...renderLeftovers('It leaves:', leftovers, databases)];
  if (status.targets.some(({ previewOf }) => previewOf)) details.unshift('Previews are deleted with their data.');
  const unconfirmed = await confirmRemoval(context, status.fleet, details, options);
  if (unconfirmed !== null) return unconfirmed;

  const previews = await (await import('../previews/preview.ts')).removePreviews(context, status);
  if (previews !== EXIT.done) return previews;
  await cancelDeployments(context, status, 'remove');
  const others = targets.filter((service) => !servers.includes(service));
  // Optional dependencies give no removal order, and may form a cycle. Their credentials stay in use while the
  // dependents run, so take the services down before removing any.
  const hasOptionalDependencies = others.some(({ dependencies = [] }) =>
    dependencies.some(({ kind }) => kind === 'optional'),
  );
  const running = others.filter(({ admitted }) => hasOptionalDependencies && admitted);
  let code = await endTargets(context, 'down', running, options);
  if (code === EXIT.done) code = await endTargets(context, 'remove', others, options);
  if (code !== EXIT.done) return code;
  for (const server of servers) await preview(server);
  code = await endTargets(context, 'remove', servers, options);
  if (code !== EXIT.done) return code;

  const ended = await stopPrograms(context, true, options);
  if (typeof ended === 'number') return ended;
  // Remove the systemd unit, because it starts a copy of Idunn that is deleted next.
  const unit = await installedUnit(environment, located.directory);
  if (unit !== null) {
    const changes = removeUnit({ unit, written: '', state: await unitState(unit) });
    const removed = await applyChanges({ ...context, unit }, changes);
    if (!removed.ok) return refuse(environment, json, removed.refusal);
    environment.err.write(`Deleted ${unit.file}; idunn setup --remove undoes the rest of the setup.\n`);
  }

  const rest = (await removeFleetFiles(directories)).filter(
    (path) => !leftovers.some((leftover) => leftover.path === path),
  );
  const leaves = [...leftovers, ...rest.map((path) => leftoverAt(context, path))];
  const head = `The fleet ${ended.fleet} is removed: ${exited(ended)}. Left on this machine:`;
  if (json) printJson(environment, { ...ended, schema: 'idunn.fleet-ended/v1', leaves });
  else printLines(environment.out, renderFleetLeftovers(head, ended, leaves, databases));
  return EXIT.done;
}

/** Cancels the batches that deploy. They would start targets again, now or under the next daemon. */
async function cancelDeployments(context: Context, { batches = [] }: Status, kind: 'down' | 'remove'): Promise<void> {
  for (const { id, title } of batches.filter(({ targets }) => targets.some((entry) => entry.kind === 'up'))) {
    const cancelled = await context.client.cancelBatch(id, `fleet ${kind}`);
    if (cancelled.ok) printLines(context.environment.err, [`Cancelled ${id}: ${title}.`]);
  }
}

async function endTargets(
  context: Context,
  kind: 'down' | 'remove',
  ending: readonly TargetStatus[],
  options: EndFleetOptions,
): Promise<number> {
  if (ending.length === 0) return EXIT.done;
  const targets = ending.map(({ target }) => ({ target, ref: null }));
  return runBatch(context, { kind, title: `fleet ${kind}`, targets }, options);
}

const OUTLASTING: ReadonlySet<Leftover['what']> = new Set(['state', 'backups', 'steward-freeze']);

const leftoverAt = ({ directories }: Context, path: string): Leftover => ({
  what: path === `${directories.state}/backups` ? 'backups' : 'other',
  path,
});

const exited = ({ processes }: FleetEnding): string => `observer, ${Object.keys(processes).join(', ')} have exited`;

/** Asks the daemon to stop its helpers and itself, and waits for each to exit. Returns an exit code if that fails. */
async function stopPrograms(
  context: Context,
  removed: boolean,
  { reason }: EndFleetOptions,
): Promise<FleetEnding | number> {
  const { environment, json, client } = context;
  const ending = await client.endFleet({ removed, ...(reason === undefined ? {} : { reason }) });
  if (!ending.ok) {
    refuse(environment, json, ending.refusal);
    return EXIT.failed;
  }
  let pollsLeft = EXIT_LIMIT_MS / LOOK_MS;
  for (const [name, pid] of Object.entries(ending.value.processes)) {
    for (; await isRunning(pid); pollsLeft -= 1) {
      if (pollsLeft === 0) {
        const why = `the ${name} was asked to exit, and still runs as process ${pid}`;
        refuse(environment, json, {
          code: 'fleet-not-down',
          reason: why,
          remedy: `End process ${pid}, and run this again.`,
        });
        return EXIT.failed;
      }
      await new Promise<void>((resolve) => void environment.after(LOOK_MS, resolve));
    }
  }
  return ending.value;
}
