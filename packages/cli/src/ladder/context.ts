import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { type Outcome, ok, ownUser, refusal, refused, systemClock, systemTimers } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import {
  type Auditing,
  type AuditTrail,
  createGuard,
  type Guard,
  guardedOperations,
  type OpenLadder,
  openFileTrail,
  openLadder,
  type Slot,
} from '@idunn/ladder';
import { type CommonOptions, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { operateFleet } from '../ladder-idunn/fleet.ts';
import { mysqlDatabases } from '../ladder-idunn/mysql.ts';
import { postgresInstallations } from '../ladder-idunn/programs.ts';
import { printJson, printLines } from '../render/print.ts';
import { type Style, styleOf } from '../render/style.ts';
import { usesLadderFile } from './has-files.ts';

/** Options that every command of the ladder takes. */
export interface LadderOptions extends CommonOptions {
  readonly ladder?: string;
  readonly places?: string;
  readonly allowGuarded?: boolean;
  readonly dryRun?: boolean;
  readonly trustedOnly?: boolean;
}

/** The context of a ladder command. */
export interface LadderContext {
  readonly environment: Environment;
  readonly json: boolean;
  readonly style: Style;
  readonly open: OpenLadder;
  readonly guard: Guard;
  readonly auditing: Auditing;
  /** Operations on the system that runs the slot. Every change needs a clearance and is recorded in the audit log. */
  readonly operations: (slot: Slot) => Promise<Outcome<ReturnType<typeof guardedOperations>>>;
  /** Prints a progress line for the user. */
  readonly say: (line: string) => void;
}

/** A command's result: its output, and its exit code if that is not 0. */
export interface CommandOutput {
  readonly lines: readonly string[];
  readonly value: object;
  readonly exit?: number;
}

/** Runs one ladder command: opens its files, prints the result or refusal, and closes the log. */
export async function withLadder(
  environment: Environment,
  options: LadderOptions,
  work: (context: LadderContext) => Promise<Outcome<CommandOutput>>,
): Promise<number> {
  const json = options.json ?? false;
  const file = resolve(environment.directory, options.ladder ?? environment.variable('IDUNN_LADDER') ?? 'ladder.yaml');
  const { trustedOnly = false } = options;
  const open = await openLadder({
    ladder: file,
    places: placesOf(environment, options, file),
    floors: { directories: floorsOf(environment), keep: options.dryRun !== true && !trustedOnly },
    ...(trustedOnly ? { trust } : {}),
    ...ownClusterOf(environment),
    clock: systemClock(),
    timers: systemTimers,
    fleets: (place) => operateFleet(environment, place),
    postgresInstallations: (fleets) => postgresInstallations(environment, options.fleet, fleets),
    mysqlDatabases,
  });
  if (!open.ok && !usesLadderFile(environment, Object.keys(options))) {
    const remedy = `For a staging without such a file, run idunn ladder add staging. ${open.refusal.remedy}`;
    return refuse(environment, json, { ...open.refusal, remedy });
  }
  if (!open.ok) return refuse(environment, json, open.refusal);
  printLines(environment.err, open.value.notes);
  const log = open.value.audit === null || trustedOnly ? null : openFileTrail(open.value.audit);
  const auditing = {
    trail: log ?? NO_TRAIL,
    clock: systemClock(),
    who: { actor: ownUser().name, tenant: 'local', from: hostname() },
  };
  const variable = environment.variable('IDUNN_ALLOW_GUARDED');
  const keys = { allowGuarded: options.allowGuarded ?? false, environment: { IDUNN_ALLOW_GUARDED: variable } };
  try {
    const answered = await work({
      environment,
      json,
      style: styleOf(environment, environment.out),
      open: open.value,
      guard: createGuard({ registry: open.value.registry, keys, auditing }),
      auditing,
      async operations(slot) {
        const operations = await open.value.operations(slot);
        return operations.ok ? ok(guardedOperations(operations.value, auditing)) : operations;
      },
      say: (line) => printLines(environment.err, [line]),
    });
    return printOutcome(environment, json, answered);
  } finally {
    log?.close();
  }
}

/** Runs a command that needs no ladder, such as one on a bundle file. */
export const answer = async (
  environment: Environment,
  options: CommonOptions,
  work: () => Promise<Outcome<CommandOutput>>,
): Promise<number> => printOutcome(environment, options.json ?? false, await work());

function printOutcome(environment: Environment, json: boolean, answered: Outcome<CommandOutput>): number {
  if (!answered.ok) return refuse(environment, json, answered.refusal);
  const { lines, value, exit = 0 } = answered.value;
  if (json) printJson(environment, value);
  else printLines(environment.out, lines);
  return exit;
}

/** Checks that the paths are trusted. A kubeconfig names programs to run, so a root daemon requests this check. */
async function trust(paths: readonly string[]): Promise<Outcome<null>> {
  const untrusted = await new PathTrust().checkAll(paths);
  if (untrusted === null) return ok(null);
  const remedy = `If it says what you wrote, ${untrusted.mend}`;
  return refused(refusal('fleet-untrusted', `${untrusted.path} is not read: ${untrusted.because}.`, { remedy }));
}

/** The API server that a cluster advertises to its pods. */
function ownClusterOf(environment: Environment): { readonly ownCluster?: string } {
  const host = environment.variable('KUBERNETES_SERVICE_HOST');
  const port = environment.variable('KUBERNETES_SERVICE_PORT') ?? '443';
  return host === undefined ? {} : { ownCluster: `https://${host.includes(':') ? `[${host}]` : host}:${port}` };
}

/** The directories of the guard's baselines (floors): this user's, and the machine's, which only root changes. */
function floorsOf(environment: Environment): readonly [string, string] {
  const configuration = environment.variable('XDG_CONFIG_HOME') ?? join(environment.home, '.config');
  return [join(configuration, 'idunn', 'floors'), '/etc/idunn/floors'];
}

function placesOf(environment: Environment, options: LadderOptions, ladder: string): string | null {
  if (options.places !== undefined) return resolve(environment.directory, options.places);
  const beside = join(dirname(ladder), 'places.yaml');
  return existsSync(beside) ? beside : null;
}

/** Without a places file there is no audit log, and a change that cannot be recorded is refused. */
const NO_TRAIL: AuditTrail = {
  append: async () =>
    refused(refusal('place-missing', 'No places file names an audit log, and every change needs one.')),
};
