// Restores the service of a lost agent. The daemon still has its bindings, secrets and commits, so only its data is
// fetched.
import { hostname } from 'node:os';
import { type Answer, answered, declined, type FoundService, type Status, type TargetStatus } from '@idunn/client';
import { maintain } from '@idunn/install/system';
import { pause } from '@idunn/kernel';
import { withProgressLine } from '../backups/copy-progress.ts';
import type { Context } from '../context.ts';
import { EXIT } from '../exit.ts';
import { grantOnMachine } from '../machines/grant.ts';
import { moveInFleet } from '../move/in-fleet.ts';
import { lossWarning, printRestore } from './render.ts';
import { confirmOff, type OffsiteRestoreOptions, type RestoreAccess } from './restore-input.ts';

/** How long to wait until the daemon sees the machine as lost. It notices that only by missing pings. */
const SILENCE = { everyMs: 1_000, times: 30 };

type Options = OffsiteRestoreOptions & Readonly<{ service: string; fleet: string; machine: string | null }>;

export const isOwnMachine = (name: string): boolean => ['local', hostname(), hostname().split('.')[0]].includes(name);

export async function restoreInFleet(
  context: Context,
  { source, backups, lacking }: Extract<FoundService, { kind: 'own' }>,
  { bucket, keys }: RestoreAccess,
  options: Options,
): Promise<Answer<number>> {
  const { environment, client, json } = context;
  const { service, fleet } = options;
  const status = await client.status();
  if (!status.ok) return status;
  const ends = findMoveEnds(status.value, options);
  if (!ends.ok) return ends;
  const { app, from, to } = ends.value;
  if (from === null && hasServed(app)) {
    const outcome = app.admitted ? 'serving' : 'not-started';
    const note = 'It was deployed there already, and was left alone. For older data, use idunn offsite fetch.';
    return answered(printRestore(context, source, [{ target: service, outcome, dataAsOf: null, note }]));
  }
  if (lacking.length > 0) {
    const remedy = 'Give the URL as idunn offsite init had it. idunn offsite list shows what the bucket holds.';
    return declined('offsite-backup-missing', `the bucket holds no backup of ${lacking.join(' or ')}`, remedy);
  }

  const warning = lossWarning(service, backups, environment.nowMs());
  const removal =
    from === null ? '' : ` ${from} leaves the fleet, and its other services stay down until you restore them.`;
  const question = `${warning}${removal}\nHas ${from ?? 'its old machine'} stopped for good?`;
  const unconfirmed = await confirmOff(environment, options, question);
  if (unconfirmed !== null) return answered(unconfirmed);

  // Grant and fetch first, so that a wrong key or a missing power is found before the machine is given up.
  const targets = [...(app.parts ?? []).map(({ target }) => target), service];
  const granted = await grantOnMachine(context, to, targets, options);
  if (!granted.ok) return granted;
  const files: Record<string, string> = {};
  for (const backup of backups) {
    if (!json) environment.out.write(`Fetching ${backup.name}…\n`);
    const file = await withProgressLine(context, (report) =>
      maintain(fleet, 'fetchForRecovery', { bucket, keys, service, backup }, report),
    );
    if (!file.ok) return file;
    files[backup.subject] = file.value;
  }

  const removed = from === null ? null : await giveUpMachine(context, from, `idunn move ${service} ${to}`);
  if (removed?.ok === false) return removed;
  const code = await moveInFleet(context, { service, machine: to, backups: files }, options);
  if (code !== EXIT.done) return answered(code);

  const statusAfter = await client.status();
  if (!statusAfter.ok) return statusAfter;
  const results = targets.map((target) => {
    const backup = backups.find(({ subject }) => subject === target);
    const dataAsOf = backup?.uploadedAt ?? backup?.takenAt ?? null;
    const isDown = statusAfter.value.targets.some((entry) => entry.target === target && entry.down !== undefined);
    const note = isDown ? `It had been taken down. To start it: idunn up ${target}` : null;
    return { target, outcome: isDown ? 'not-started' : 'serving', dataAsOf, note } as const;
  });
  return answered(printRestore(context, source, results));
}

/** Whether the service has served on its present machine. Its record forgets the last release when it moves. */
const hasServed = ({ admitted, down }: TargetStatus): boolean => Boolean(admitted ?? down?.revision);

/**
 * Finds the machines to move from and to. `from` is the lost machine, or `null` if an earlier run has already moved the
 * service off that machine.
 */
function findMoveEnds(
  { targets, machines = [], machine: daemonMachine }: Status,
  { service, machine }: Options,
): Answer<{ readonly app: TargetStatus; readonly from: string | null; readonly to: string }> {
  const app = targets.find(({ target }) => target === service);
  if (app === undefined || app.partOf !== undefined) {
    const remedy = `Name its app with --service ${app?.partOf ?? 'APP'}, which brings its parts along.`;
    return declined('words-invalid', `${service} is no app`, remedy);
  }

  const agents = machines.filter(({ state }) => state === 'attached').map(({ name }) => name);
  const to = agents.find((name) => name === machine) ?? (isOwnMachine(machine ?? daemonMachine) ? daemonMachine : null);
  if (to === null) {
    const remedy = `Name one of ${[hostname(), ...agents].join(', ')} with --on, or run idunn machine add USER@SERVER.`;
    return declined('machine-name-unknown', `no machine ${machine} of this fleet answers`, remedy);
  }

  const currentMachine = app.machine?.name ?? daemonMachine;
  if (currentMachine === to || (!hasServed(app) && [daemonMachine, ...agents].includes(currentMachine)))
    return answered({ app, from: null, to });
  if (currentMachine !== daemonMachine) return answered({ app, from: currentMachine, to });
  return notLost(hostname(), `idunn move ${service} ${to}`);
}

const notLost = (machine: string, moveCommand: string): Answer<never> =>
  declined('machine-attached', `${machine} answers, so it is not lost`, `Run ${moveCommand}, which loses no data.`);

/** Removes the lost machine. The daemon then refuses its agent, which starts nothing by itself. */
async function giveUpMachine(
  { client, environment }: Context,
  name: string,
  moveCommand: string,
): Promise<Answer<unknown>> {
  for (let attempt = 0; attempt < SILENCE.times; attempt++) {
    const removed = await client.removeMachine(name, { destroyed: true, reason: 'lost; idunn offsite restore' });
    if (removed.ok || removed.refusal.code !== 'machine-attached') return removed;
    if (attempt === 0) environment.err.write(`${name} was still connected a moment ago; waiting for its silence…\n`);
    await pause(environment, SILENCE.everyMs);
  }
  return notLost(name, moveCommand);
}
