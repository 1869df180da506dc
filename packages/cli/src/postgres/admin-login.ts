import { resolve } from 'node:path';
import { type Answer, answered, type DoctorCheck, declined, type PostgresCheck } from '@idunn/client';
import { findServer, isForeignRole, newAdmin, runAsOwner } from '@idunn/install/postgres';
import { sudoCaller } from '@idunn/install/system';
import { catalogue, SERVERS, type ServerKind } from '@idunn/kernel';
import { subcode, subcodeOf } from '@idunn/kernel/messages';
import { type Context, openContext, refuse, withSuggestion } from '../context.ts';
import { renderDoctor } from '../doctor/render.ts';
import type { Environment } from '../edge/environment.ts';
import { repeatAs } from '../edge/repeat-as.ts';
import { EXIT } from '../exit.ts';
import { createMysqlAdmin } from '../mysql/admin.ts';
import { printJson, printLines } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { type ChangeOptions, why } from '../secrets/secret.ts';

export interface PostgresSetupOptions extends ChangeOptions {
  readonly port?: number;
  readonly socketDirectory?: string;
  /** For MySQL. */
  readonly socket?: string;
  readonly sql?: boolean;
  readonly replace?: boolean;
}

interface SetupReport {
  readonly target: string;
  readonly secret: string;
  /** `null` if a URL was stored already, so that nothing was changed. */
  readonly role: string | null;
  /** With `--sql`: what is left to run. Nothing is checked then. */
  readonly sql?: string;
  readonly checks: readonly DoctorCheck[];
}

/** `idunn postgres setup` and `idunn mysql setup`: fails if the daemon cannot use the server afterwards. */
export async function setUpServer(
  kind: ServerKind,
  environment: Environment,
  target: string,
  options: PostgresSetupOptions,
): Promise<number> {
  const [opened, caller] = [await openContext(environment, options), sudoCaller(environment)];
  // Under sudo, repeat the command as the original user, because root neither finds nor trusts that user's fleet.
  if (!opened.ok) return caller ? repeatAs(caller) : refuse(environment, options.json ?? false, opened.refusal);
  const { json, style } = opened.value;
  const report = await setUp(kind, opened.value, target, options);
  if (!report.ok) return refuse(environment, json, withSuggestion(report.refusal));
  const { sql, checks } = report.value;
  const works = checks.every(({ verdict }) => verdict === 'good' || verdict === 'note');
  if (json && kind === 'mysql') printJson(environment, { schema: 'idunn.mysql-setup/v1', ...report.value });
  else if (json) printJson(environment, { schema: 'idunn.postgres-setup/v1', ...report.value });
  else if (sql === undefined) printLines(environment.out, render(report.value, works, style));
  else {
    environment.out.write(sql);
    printLines(environment.err, [`Stored the URL. Once the SQL has run, idunn ${kind} setup ${target} checks it.`]);
  }
  return works ? EXIT.done : EXIT.failed;
}

async function setUp(
  kind: ServerKind,
  context: Context,
  target: string,
  options: PostgresSetupOptions,
): Promise<Answer<SetupReport>> {
  const { client } = context;
  const before = await client.postgres(target);
  const { notUsedCode } = SERVERS[kind];
  // The daemon does not know which kind the user asked for, so it always refuses with PostgreSQL's code.
  if (!before.ok)
    return before.refusal.code === 'postgres-not-used' && kind !== 'postgres'
      ? declined(notUsedCode, before.refusal.reason, catalogue[notUsedCode].remedy)
      : before;
  const { secret, url, checks, kind: bound = 'postgres' } = before.value;
  if (bound !== kind)
    return declined(notUsedCode, `${target} has another kind of server.`, `Run idunn ${bound} setup ${target}.`);
  // Never replace an existing URL unasked, because it may name another server that has the service's data.
  if (url === 'external' || (url === 'stored' && options.replace !== true)) {
    if (options.sql !== true && options.replace !== true) return answered({ target, secret, role: null, checks });
    const remedy = url === 'stored' ? 'Add --replace to replace it.' : `Remove [secret.${secret}] from its binding.`;
    return declined('secret-exists', `${target} has the URL of a server already, in its secret ${secret}.`, remedy);
  }
  return storeNewAdmin(context, before.value, options);
}

/**
 * Makes the server of a recovered service usable. A server that `idunn postgres setup` had prepared on the lost machine
 * is prepared again here. Any other URL stays, because its server may still have the data.
 */
export async function setUpAgain(
  context: Context,
  target: string,
  options: Pick<PostgresSetupOptions, 'socketDirectory'>,
): Promise<Answer<unknown>> {
  const before = await context.client.postgres(target);
  if (!before.ok) return before;
  const { localPort: port, secret, kind = 'postgres' } = before.value;
  let problem = before.value.checks.find(({ verdict }) => verdict === 'bad');
  const isLoginBad = problem !== undefined && problem === before.value.checks[0];
  const otherServer =
    `To use another server, run idunn ${kind} setup ${target} --replace, ` +
    `or give its URL to idunn secret set ${target} ${secret}.`;
  if (isLoginBad && port !== undefined) {
    const made = await storeNewAdmin(context, before.value, { ...options, port });
    // Replace a remedy that names an option of `postgres setup`, because the user has run another command.
    const isForSetup = !made.ok && subcodeOf(made.refusal) === 'needs-setup-option';
    if (!made.ok) return isForSetup ? declined(made.refusal.code, made.refusal.reason, otherServer) : made;
    if (!context.json)
      printLines(context.environment.err, [`Set up the ${SERVERS[kind].title} server on port ${port} for ${target}.`]);
    problem = made.value.checks.find(({ verdict }) => verdict === 'bad');
  }
  if (problem === undefined) return answered(null);
  return declined(`${kind}-unavailable`, problem.detail, `${problem.remedy ?? ''} ${otherServer}`);
}

async function storeNewAdmin(
  context: Context,
  bound: PostgresCheck,
  options: PostgresSetupOptions,
): Promise<Answer<SetupReport>> {
  const { client } = context;
  const { target, secret } = bound;
  const admin = await createAdmin(context, bound, options);
  if (!admin.ok) return admin;
  const { role, script } = admin.value;
  const secrets = [{ name: secret, value: Buffer.from(admin.value.url).toString('base64') }];
  const stored = await client.setSecrets(target, { secrets, ...why(options) });
  if (!stored.ok) return stored;
  if (options.sql === true) return answered({ target, secret, role, sql: script, checks: [] });
  const after = await client.postgres(target);
  return after.ok ? answered({ target, secret, role, checks: after.value.checks }) : after;
}

async function createAdmin(
  { environment, client }: Context,
  { target, secret, database, machine, kind }: PostgresCheck,
  options: PostgresSetupOptions,
): Promise<Answer<ReturnType<typeof newAdmin>>> {
  const { sql, replace = false, port, socketDirectory } = options;
  const daemon = await client.version();
  if (!daemon.ok) return daemon;
  const order = { stateId: database, fleet: `fleet ${daemon.value.fleet} in ${daemon.value.directory}`, replace };
  const elsewhere = machine === daemon.value.machine ? null : machine;
  if (kind === 'mysql') return createMysqlAdmin(environment, { ...order, target, secret, elsewhere }, options);
  if (sql === true) return answered(newAdmin({ ...order, port: port ?? SERVERS.postgres.port }));
  const hosted = `For a hosted server, give its URL to idunn secret set ${target} ${secret}.`;
  const printing = `idunn postgres setup ${target} --sql${replace ? ' --replace' : ''}`;
  if (elsewhere !== null) {
    const line = `${printing} | ssh ${machine} sudo -u postgres psql`;
    const remedy = `${hosted} Otherwise install PostgreSQL there, and run here: ${line}`;
    return declined('postgres-not-set-up', `${target} runs on ${machine}, and needs its server there.`, remedy);
  }
  const server = await findServer(
    { port, socketDirectory: socketDirectory && resolve(environment.directory, socketDirectory) },
    hosted,
  );
  if (!server.ok) return server;
  const admin = newAdmin({ ...order, port: server.value.port });
  const { code, said } = await runAsOwner(environment, server.value, admin.script);
  if (code === 0) return answered(admin);
  const remedy = isForeignRole(said)
    ? 'If another fleet uses it, set another id in [state] of this binding. Otherwise add --replace.'
    : `Correct that, or give the output of ${printing} --port ${server.value.port} to psql as a superuser.`;
  const reason = `Idunn’s role was not created: ${said.replaceAll(/\s+/g, ' ')}`;
  return declined('postgres-not-set-up', reason, remedy, subcode('needs-setup-option'));
}

const render = ({ target, secret, role, checks }: SetupReport, works: boolean, style: Style): string[] => [
  role === null
    ? `${target} has the URL of a server already, in its secret ${secret}. Nothing was changed.`
    : `${style.good(signsOf(style).yes)} set up the role ${role}, and stored its URL as the secret ${secret}`,
  ...renderDoctor({ schema: 'idunn.doctor/v1', checks: [...checks] }, style),
  '',
  works
    ? `Next: idunn up ${target}`
    : `Correct that, and run this command again.${role === null ? ' With --replace, it stores a new URL.' : ''}`,
];
